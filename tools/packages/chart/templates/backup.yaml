{{- if .Values.backup.url }}
{{- $this := list . "backup" }}
{{- $nodes := include "millrace.hosts" (list . "node") }}
{{- $source := eq .Values.mode "voters" | ternary (include "millrace.voters" . | replace " " ",") (print $nodes ":6379") }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "millrace.metadata" $this | nindent 2 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "millrace.selector" $this | nindent 6 }}
  template:
    {{- include "millrace.pod" (append $this "") | nindent 4 }}
      terminationGracePeriodSeconds: 60
      initContainers:
        - name: await-master
          command: {{ concat (list "sh" "/etc/millrace/await-master.sh") (splitList " " $nodes) | toJson }}
          {{- include "millrace.container" $this | nindent 10 }}
          resources: {{ toJson .Values.backup.resources }}
      containers:
        - name: backup
          command:
            - millrace
            - backup
            - {{ quote $source }}
            - {{ quote .Values.backup.url }}
            - --keep-for={{ .Values.backup.keepFor }}
            - {{ .Values.backup.deployment | default (printf "%s/%s" .Release.Namespace (include "millrace.name" .)) | print "--deployment=" | quote }}
            - --metrics-listen=0.0.0.0:9122
            {{- if .Values.tls.existingSecret }}
            - --cacert=/etc/millrace-tls/ca.crt
            - --cert=/etc/millrace-tls/tls.crt
            - --cert-key=/etc/millrace-tls/tls.key
            {{- end }}
            {{- range concat .Values.bucket.args .Values.backup.args }}
            - {{ quote . }}
            {{- end }}
          {{- include "millrace.container" $this | nindent 10 }}
          resources: {{ toJson .Values.backup.resources }}
          {{- include "millrace.bucket" . | nindent 10 }}
            {{- include "millrace.password" . | nindent 12 }}
          ports: [{name: http, containerPort: 9122}]
{{- end }}
