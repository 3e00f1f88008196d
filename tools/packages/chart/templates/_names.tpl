{{/* The prefix of all names. It must be a valid Service name, and leave room for the label controller-revision-hash. */}}
{{- define "millrace.name" -}}
{{- if .Values.fullnameOverride -}}
{{ .Values.fullnameOverride }}
{{- else if ne (.Values.nameOverride | default "millrace") "millrace" -}}
{{- $name := printf "%s-%s" .Release.Name .Values.nameOverride -}}
{{ include "millrace.validName" (list $name $name) }}
{{- else -}}
{{ include "millrace.defaultName" . }}
{{- end -}}
{{- end }}

{{- define "millrace.defaultName" -}}
{{- $name := contains "millrace" .Release.Name | ternary .Release.Name (printf "%s-millrace" .Release.Name) -}}
{{ include "millrace.validName" (list $name .Release.Name) }}
{{- end }}

{{/* Takes (list name source): the name if it is valid, otherwise one that is derived from the source. */}}
{{- define "millrace.validName" -}}
{{- if regexMatch "^[a-z][a-z0-9-]{0,44}$" (first .) -}}
{{ first . }}
{{- else -}}
millrace-{{ last . | replace "." "-" | trunc 27 }}-{{ last . | sha256sum | trunc 8 }}
{{- end -}}
{{- end }}

{{/* The DNS name of a component's headless Service. Takes (list $ component), as do the next four. */}}
{{- define "millrace.domain" -}}
{{- $ := first . -}}
{{ include "millrace.name" $ }}-{{ last . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end }}

{{- define "millrace.replicas" -}}
{{- $values := (first .).Values -}}
{{- if eq (last .) "voter" -}}
{{ $values.voters.replicas }}
{{- else -}}
{{ $values.nodes.replicas | default (eq $values.mode "voters" | ternary 3 1) }}
{{- end -}}
{{- end }}

{{/* The DNS names of a component's pods, separated by spaces. */}}
{{- define "millrace.hosts" -}}
{{- $pod := printf "%s-%s" (include "millrace.name" (first .)) (last .) -}}
{{- $domain := include "millrace.domain" . -}}
{{- range until (include "millrace.replicas" . | int) }}{{ if . }} {{ end }}{{ $pod }}-{{ . }}.{{ $domain }}{{ end -}}
{{- end }}

{{- define "millrace.selector" -}}
{{- $ := first . -}}
{{- /* Two aliases in one release must not select each other's pods. */ -}}
{{- $isDefault := eq (include "millrace.name" $) (include "millrace.defaultName" $) -}}
app.kubernetes.io/name: {{ $isDefault | ternary "millrace" ($.Values.fullnameOverride | default $.Values.nameOverride | quote) }}
app.kubernetes.io/instance: {{ $.Release.Name | quote }}
{{- with last . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* Name, namespace and labels. The component is empty for objects that belong to the whole release. */}}
{{- define "millrace.metadata" -}}
{{- $ := first . -}}
name: {{ include "millrace.name" $ }}{{ with last . }}-{{ . }}{{ end }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "millrace.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $.Release.Service }}
{{- end }}

{{/* HOST:PORT of each voter, separated by spaces. */}}
{{- define "millrace.voters" -}}
{{ include "millrace.hosts" (list . "voter") | replace " " ":26379 " }}:26379
{{- end }}

{{- define "millrace.tag" -}}
{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

