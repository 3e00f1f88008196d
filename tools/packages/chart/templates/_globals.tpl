{{/* The values under "global" that parent charts conventionally set. This chart's own values take precedence. */}}

{{/* Takes (list $ image). The global registry replaces only the default one. */}}
{{- define "millrace.image" -}}
{{- $registry := ((first .).Values.global).imageRegistry -}}
{{- $path := trimPrefix "docker.io/" (last .) -}}
{{- if and $registry (not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" $path)) -}}
{{ printf "%s/%s" (trimSuffix "/" $registry) $path | quote }}
{{- else -}}
{{ last . | quote }}
{{- end -}}
{{- end }}

{{/* The entries of imagePullSecrets. A global one is a name, or an object with a name. */}}
{{- define "millrace.pullSecrets" -}}
{{- $secrets := list -}}
{{- range concat (.Values.image.pullSecrets | default list) ((.Values.global).imagePullSecrets | default list) -}}
{{- $secrets = append $secrets (kindIs "map" . | ternary . (dict "name" .)) -}}
{{- end -}}
{{ with $secrets }}{{ uniq . | toJson }}{{ end }}
{{- end }}

{{/* A claim template's class, quoted, or nothing for the cluster's default. Takes (list $ component). */}}
{{- define "millrace.storageClass" -}}
{{- $ := first . -}}
{{- $own := (get $.Values (print (last .) "s")).storage.className -}}
{{- $existing := lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" (include "millrace.name" $) (last .)) -}}
{{- if $own -}}
{{ quote $own }}
{{- else if $existing -}}
{{- /* A claim template is immutable, so a global class applies only to a new StatefulSet. */ -}}
{{ (first $existing.spec.volumeClaimTemplates).spec.storageClassName | quote }}
{{- else -}}
{{- with ($.Values.global).storageClass | default ($.Values.global).defaultStorageClass }}{{ eq . "-" | ternary "" . | quote }}{{ end -}}
{{- end -}}
{{- end }}

{{/* A pod's securityContext. */}}
{{- define "millrace.securityContext" -}}
{{- $context := .Values.pods.securityContext | default dict -}}
{{- $omits := .Values.pods.omitIds -}}
{{- if not (kindIs "bool" $omits) -}}
{{- $adapt := (((.Values.global).compatibility).openshift).adaptSecurityContext | toString -}}
{{- $omits = or (eq $adapt "force") (and (eq $adapt "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
{{- end -}}
{{ $omits | ternary (omit $context "runAsUser" "runAsGroup" "fsGroup") $context | toJson }}
{{- end }}
