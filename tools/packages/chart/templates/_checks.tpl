{{/* Rejects invalid values for which values.schema.json cannot give a clear error message. */}}
{{- define "millrace.checkValues" -}}
{{- $nodes := include "millrace.replicas" (list . "node") | int -}}
{{- with .Values -}}
{{- if and (eq .mode "single") (ne $nodes 1) }}{{ fail "nodes.replicas must be 1 in mode single: set mode=voters for replicas" }}{{ end -}}
{{- if and (eq .mode "voters") (lt $nodes 2) }}{{ fail "nodes.replicas must be at least 2 in mode voters" }}{{ end -}}
{{- if and (not .auth.enabled) (or .auth.existingSecret .auth.usersKey) }}{{ fail "auth.existingSecret and auth.usersKey need auth.enabled=true" }}{{ end -}}
{{- if and .tls.clientCertificates (not .tls.existingSecret) }}{{ fail "tls.clientCertificates needs tls.existingSecret" }}{{ end -}}
{{- if ne .service.type "ClusterIP" -}}
{{- if not (or .auth.enabled .tls.clientCertificates) }}{{ fail "service.type would open a server without a password to other networks: set auth.enabled=true" }}{{ end -}}
{{- if and (eq .mode "voters") (not .proxy.enabled) }}{{ fail "service.type needs proxy.enabled=true in mode voters" }}{{ end -}}
{{- end -}}
{{- if and .restore.url (not .restore.enabled) }}{{ fail "restore.url needs restore.enabled=true" }}{{ end -}}
{{- if and .restore.to (not .restore.url) }}{{ fail "restore.to needs restore.url" }}{{ end -}}
{{- if and .restore.url (eq (trimSuffix "/" .restore.url) (trimSuffix "/" .backup.url)) }}{{ fail "restore.url must differ from backup.url, whose newest data is restored anyway. To go back in time, give backup.url a new prefix" }}{{ end -}}
{{- if regexMatch "(?mi)^\\s*appendonly\\s+[\"']?no" .nodes.config }}{{ fail "nodes.config must not set appendonly no: the server would start without the data in its volume. For fewer disk flushes, set appendfsync no" }}{{ end -}}
{{- $owned := "port|bind|dir|append(dir|file)name|replicaof|slaveof|cluster-enabled|consensus-voters|consensus-group|(replica|slave)-announce-(ip|port)|http-(port|bind|password)|tls-(port|replication|auth-clients|cert-file|key-file|ca-cert-file)" -}}
{{- range $name, $config := dict "nodes.config" .nodes.config "voters.config" .voters.config -}}
{{- with regexFind (printf "(?mi)^\\s*(%s)\\s" $owned) $config }}{{ fail (printf "%s must not set %s, on which the chart relies" $name (trim .)) }}{{ end -}}
{{- with regexFind "(?mi)^\\s*(requirepass|masterauth|masteruser|user|aclfile)\\s" $config }}{{ fail (printf "%s must not set %s: use auth.existingSecret and auth.usersKey" $name (trim .)) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
The values that a component's data depends on, as JSON. Takes (list $ component), as do the next three.
A claim template is immutable, so the API server refuses a change even where templates cannot look anything up.
*/}}
{{- define "millrace.fixedForVolumes" -}}
{{- $values := (first .).Values -}}
{{- $fixed := dict "mode" $values.mode -}}
{{- if eq (last .) "voter" -}}
{{- $fixed = merge $fixed (dict "voters.replicas" $values.voters.replicas "clusterDomain" $values.clusterDomain) -}}
{{- end -}}
{{ toJson $fixed }}
{{- end }}

{{/* The same values as space-separated NAME=VALUE pairs, for start.sh. */}}
{{- define "millrace.fixedWords" -}}
{{ range $name, $value := include "millrace.fixedForVolumes" . | fromJson }}{{ $name }}={{ $value }} {{ end }}
{{- end }}

{{/* The values that a rolling update cannot change, as JSON. */}}
{{- define "millrace.fixedForPods" -}}
{{- $values := (first .).Values -}}
{{- $prefix := print (last .) "s" -}}
{{- $storage := (get $values $prefix).storage -}}
{{- $fixed := dict (print $prefix ".storage.size") $storage.size (print $prefix ".storage.className") $storage.className -}}
{{- if eq $values.mode "voters" -}}
{{- $_ := set $fixed "auth.enabled" $values.auth.enabled -}}
{{- $_ := set $fixed "tls.existingSecret" (empty $values.tls.existingSecret | ternary "unset" "set") -}}
{{- end -}}
{{ toJson $fixed }}
{{- end }}

{{- define "millrace.checkChanges" -}}
{{- $ := first . -}}
{{- $name := printf "%s-%s" (include "millrace.name" $) (last .) -}}
{{- include "millrace.checkUnchanged" (list
  (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-0" $name))
  (include "millrace.fixedForVolumes" .)
  "its data depends on that. Install another release, and restore a backup into it") -}}
{{- include "millrace.checkUnchanged" (list
  (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name)
  (include "millrace.fixedForPods" .)
  "a rolling update cannot do that. See \"Changes that an upgrade refuses\" in docs/reference/kubernetes.md") -}}
{{- end }}

{{/* Takes (list existingObject fixedValues reason). */}}
{{- define "millrace.checkUnchanged" -}}
{{- $object := first . -}}
{{- $now := index . 1 | fromJson -}}
{{- $reason := last . -}}
{{- range $name, $before := dig "metadata" "annotations" "millrace/fixed" "{}" $object | fromJson -}}
{{- if and (hasKey $now $name) (ne (toJson $before) (toJson (get $now $name))) -}}
{{- fail (printf "%s cannot change from %s to %s while the %s %s exists: %s" $name (toJson $before) (toJson (get $now $name)) $object.kind $object.metadata.name $reason) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Rejects a name that another alias uses, and a new name for an existing release, which would start on empty volumes. */}}
{{- define "millrace.checkName" -}}
{{- $name := include "millrace.name" . -}}
{{- $chart := dir .Template.BasePath -}}
{{- /* .Release is the one map that all subcharts share. */ -}}
{{- with get .Release (print "millrace/" $name) }}{{ fail (printf "%s and %s both name their objects %s: give one a nameOverride" . $chart $name) }}{{ end -}}
{{- $_ := set .Release (print "millrace/" $name) $chart -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $annotations := .metadata.annotations | default dict -}}
{{- /* The chart of 0.2.0 did not record its alias, so its objects may belong to any alias. */ -}}
{{- $isOurs := and (hasKey $annotations "millrace/fixed") (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (eq (dig "millrace/chart" $chart $annotations) $chart) -}}
{{- if and $isOurs (not (has .metadata.name (list (print $name "-node") (print $name "-voter")))) -}}
{{- fail (printf "nameOverride and fullnameOverride cannot change while the StatefulSet %s exists: %s would start on empty volumes. Install another release, and restore a backup into it" .metadata.name $name) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* With voters, a changed Secret or key must hold the same password that the pods use now. */}}
{{- define "millrace.checkPassword" -}}
{{- $auth := .Values.auth -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (print (include "millrace.name" .) "-voter") -}}
{{- range (first .spec.template.spec.containers).env -}}
{{- $used := (.valueFrom).secretKeyRef -}}
{{- if and (eq .name "REDISCLI_AUTH") $auth.existingSecret (or (ne $used.name $auth.existingSecret) (ne $used.key $auth.passwordKey)) -}}
{{- $before := lookup "v1" "Secret" $.Release.Namespace $used.name | dig "data" $used.key "" -}}
{{- $after := lookup "v1" "Secret" $.Release.Namespace $auth.existingSecret | dig "data" $auth.passwordKey "" -}}
{{- if and $before $after (ne $before $after) -}}
{{- fail "auth.existingSecret and auth.passwordKey cannot change to another password: a rolling update cannot do that. See \"Change the password\" in docs/kubernetes.md" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
