{{- if or (eq .Values.mode "single") .Values.proxy.enabled }}
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  ports: [{name: redis, port: 6379, targetPort: redis}]
  selector:
    {{- if eq .Values.mode "single" }}
    {{- include "millrace.selector" (list . "node") | nindent 4 }}
    # Select only pod 0: pods added by "kubectl scale" would be independent masters.
    statefulset.kubernetes.io/pod-name: {{ include "millrace.name" . }}-node-0
    {{- else }}
    {{- include "millrace.selector" (list . "proxy") | nindent 4 }}
    {{- end }}
{{- end }}
