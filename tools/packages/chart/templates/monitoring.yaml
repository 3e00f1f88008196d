{{- $metadata := merge (include "millrace.metadata" (list . "") | fromYaml) (dict "labels" .Values.monitoring.labels) }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "millrace.selector" (list . "") | nindent 6 }}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [node, voter, backup]}]
  podMetricsEndpoints:
    - port: http
      # The alert rules expect these job names. A pod's name is more stable than its IP address.
      relabelings:
        - {targetLabel: job, replacement: millrace}
        - {targetLabel: job, replacement: millrace-backup, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], regex: backup}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /}
{{- end }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec: {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
