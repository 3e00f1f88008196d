{{/* A pod template up to its containers. Takes (list $ component configuration); a new configuration restarts the pods. */}}
{{- define "millrace.pod" -}}
{{- $ := first . -}}
{{- $component := index . 1 -}}
{{- $selector := include "millrace.selector" (list $ $component) | fromYaml -}}
{{- $apart := dict "topologyKey" $.Values.antiAffinityKey "labelSelector" (dict "matchLabels" $selector) -}}
metadata:
  labels: {{- merge (dict) $selector $.Values.pods.labels | toYaml | nindent 4 }}
  annotations: {{- merge (dict "checksum/config" (last . | sha256sum)) $.Values.pods.annotations | toYaml | nindent 4 }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext: {{ include "millrace.securityContext" $ }}
  {{- range $field := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
  {{- with get $.Values.pods $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- with include "millrace.pullSecrets" $ }}
  imagePullSecrets: {{ . }}
  {{- end }}
  affinity:
    podAntiAffinity:
      {{- if and (eq $.Values.antiAffinity "required") (has $component (list "node" "voter")) }}
      requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $apart }}]
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $apart }}}]
      {{- end }}
  volumes:
    - name: config
      configMap: {name: {{ include "millrace.name" $ }}}
    {{- if ne $component "proxy" }}
    - name: tmp
      emptyDir: {}
    {{- with $.Values.tls.existingSecret }}
    - name: tls
      secret: {secretName: {{ quote . }}, defaultMode: 0440}
    {{- end }}
    {{- if and $.Values.bucket.caSecret (ne $component "voter") }}
    - name: bucket
      secret: {secretName: {{ quote $.Values.bucket.caSecret }}}
    {{- end }}
    {{- end }}
{{- end }}

{{- define "millrace.restricted" -}}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Settings shared by all containers that run the Millrace image. Takes (list $ component). */}}
{{- define "millrace.container" -}}
{{- $ := first . -}}
{{- $repository := required "image.repository is required: push the image to a registry, and name it here" $.Values.image.repository -}}
image: {{ printf "%s:%s" $repository (include "millrace.tag" $) | list $ | include "millrace.image" }}
imagePullPolicy: {{ $.Values.image.pullPolicy }}
{{ include "millrace.restricted" $ }}
volumeMounts:
  - {name: config, mountPath: /etc/millrace, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- if ne (last .) "backup" }}
  - {name: data, mountPath: /data}
  {{- end }}
  {{- if $.Values.tls.existingSecret }}
  - {name: tls, mountPath: /etc/millrace-tls, readOnly: true}
  {{- end }}
  {{- if and $.Values.bucket.caSecret (ne (last .) "voter") }}
  - {name: bucket, mountPath: /etc/millrace-bucket, readOnly: true}
  {{- end }}
{{- end }}

{{/* Entries of env. redis-cli and Millrace's tools read this variable too. */}}
{{- define "millrace.password" -}}
{{- if .Values.auth.enabled -}}
{{- $secret := required "auth.existingSecret is required: kubectl create secret generic NAME --from-literal=password=…" .Values.auth.existingSecret -}}
- name: REDISCLI_AUTH
  valueFrom: {secretKeyRef: {name: {{ quote $secret }}, key: {{ quote .Values.auth.passwordKey }}}}
{{- end -}}
{{- end }}

{{/* envFrom, and the beginning of env, for a container that uses the bucket. */}}
{{- define "millrace.bucket" -}}
{{- with .Values.bucket -}}
{{- with .existingSecret -}}
envFrom: [{secretRef: {name: {{ quote . }}}}]
{{ end -}}
env:
  {{- with .endpoint }}
  - {name: AWS_ENDPOINT_URL_S3, value: {{ quote . }}}
  {{- end }}
  {{- with .region }}
  - {name: AWS_REGION, value: {{ quote . }}}
  {{- end }}
  {{- if .caSecret }}
  - {name: AWS_CA_BUNDLE, value: /etc/millrace-bucket/ca.crt}
  {{- end }}
{{- end -}}
{{- end }}

{{/* Takes (list $ component). */}}
{{- define "millrace.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "millrace.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  {{- if semverCompare ">=1.27.0-0" (first .).Capabilities.KubeVersion.Version }}
  # Without a leader no pod is ready, which would block every drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels: {{- include "millrace.selector" . | nindent 6 }}
{{- end }}
