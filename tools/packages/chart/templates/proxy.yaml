{{- if and (eq .Values.mode "voters") .Values.proxy.enabled }}
{{- $this := list . "proxy" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "millrace.metadata" $this | nindent 2 }}
spec:
  replicas: {{ .Values.proxy.replicas }}
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels: {{- include "millrace.selector" $this | nindent 6 }}
  template:
    {{- include "millrace.pod" (append $this (include "millrace.haproxy.cfg" .)) | nindent 4 }}
      containers:
        - name: haproxy
          image: {{ include "millrace.image" (list . .Values.proxy.image) }}
          command:
            - sh
            - -c
            # "::" serves both IP versions, but fails on a kernel without IPv6.
            - |
              if [ -e /proc/net/if_inet6 ]; then export ANY_ADDRESS=::; else export ANY_ADDRESS=0.0.0.0; fi
              exec haproxy -W -db -f /etc/millrace/haproxy.cfg
          # New connections arrive until every Kubernetes node has removed this pod from the Service.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          {{- include "millrace.restricted" . | nindent 10 }}
          resources: {{ toJson .Values.proxy.resources }}
          volumeMounts: [{name: config, mountPath: /etc/millrace, readOnly: true}]
          ports:
            - {name: redis, containerPort: 6379}
            - {name: http, containerPort: 8404}
          # The proxy becomes ready once it has found the leader, and stays ready during a failover.
          readinessProbe:
            httpGet: {port: http, path: /readyz}
            # Until its first health checks, HAProxy treats every node as the leader.
            initialDelaySeconds: 3
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 10
---
{{ include "millrace.disruptionBudget" $this }}
{{- end }}
