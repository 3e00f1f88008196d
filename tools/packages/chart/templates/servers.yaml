{{- include "millrace.checkValues" . }}
{{- include "millrace.checkName" . }}
{{- include "millrace.checkPassword" . }}
{{- $name := include "millrace.name" . }}
{{- $hasVoters := eq .Values.mode "voters" }}
{{- range $component := $hasVoters | ternary (list "node" "voter") (list "node") }}
{{- $this := list $ $component }}
{{- $isNode := eq $component "node" }}
{{- $values := get $.Values (print $component "s") }}
{{- $config := include (printf "millrace.%s.conf" $component) $ }}
{{- $program := $isNode | ternary "server" "voter" }}
{{- $ports := $isNode | ternary (dict "redis" 6379) (dict "sentinel" 26379 "raft" 36379) }}
{{- $readiness := "/readyz" }}
{{- if and $isNode $hasVoters }}
{{- $readiness = "/readyz?role=member" }}
{{- end }}
{{- include "millrace.checkChanges" $this }}
---
apiVersion: v1
kind: Service
metadata: {{- include "millrace.metadata" $this | nindent 2 }}
spec:
  clusterIP: None
  # The pods must find each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "millrace.selector" $this | nindent 4 }}
  ports:
    {{- range $port, $number := $ports }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
    - {name: http, port: 9121}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "millrace.metadata" $this | nindent 2 }}
  annotations:
    millrace/chart: {{ dir $.Template.BasePath | quote }}
    millrace/fixed: {{ include "millrace.fixedForPods" $this | quote }}
spec:
  serviceName: {{ $name }}-{{ $component }}
  replicas: {{ include "millrace.replicas" $this }}
  # After an outage, no pod can become ready until the others are running.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "millrace.selector" $this | nindent 6 }}
  template:
    {{- include "millrace.pod" (append $this $config) | nindent 4 }}
      {{- $shutdown := regexFindAll "(?mi)^\\s*shutdown-timeout\\s+\\d+" $config -1 | last | default "10" }}
      terminationGracePeriodSeconds: {{ regexFind "\\d+" $shutdown | atoi | add 50 }}
      {{- $restores := and $isNode $.Values.restore.enabled (or $.Values.backup.url $.Values.restore.url) }}
      {{- if or $restores $hasVoters }}
      initContainers:
      {{- end }}
      {{- if $restores }}
        - name: restore
          command: {{ concat (list "sh" "/etc/millrace/restore.sh") $.Values.bucket.args | toJson }}
          {{- include "millrace.container" $this | nindent 10 }}
          resources: {{ toJson $values.resources }}
          {{- include "millrace.bucket" $ | nindent 10 }}
            - {name: BACKUP_URL, value: {{ quote $.Values.backup.url }}}
            - {name: RESTORE_URL, value: {{ quote $.Values.restore.url }}}
            - {name: RESTORE_TO, value: {{ quote $.Values.restore.to }}}
            - {name: VOTERS, value: {{ $hasVoters | ternary (include "millrace.hosts" (list $ "voter")) "" | quote }}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
      {{- end }}
      {{- if $hasVoters }}
        - name: check-voters
          {{- $transport := empty $.Values.tls.existingSecret | ternary "plain" "tls" }}
          command: {{ include "millrace.hosts" (list $ "voter") | splitList " " | concat (list "sh" "/etc/millrace/check-voters.sh" $transport) | toJson }}
          {{- include "millrace.container" $this | nindent 10 }}
          resources: {{ toJson $values.resources }}
          {{- with include "millrace.password" $ }}
          env: {{- nindent 12 . }}
          {{- end }}
      {{- end }}
      containers:
        - name: {{ $program }}
          command: [sh, /etc/millrace/start.sh, {{ $program }}, /etc/millrace/{{ $component }}.conf]
          {{- include "millrace.container" $this | nindent 10 }}
          resources: {{ toJson $values.resources }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_DOMAIN, value: {{ include "millrace.domain" $this }}}
            - {name: FIXED_VALUES, value: {{ include "millrace.fixedWords" $this | quote }}}
            {{- include "millrace.password" $ | nindent 12 }}
            {{- if and $isNode $.Values.auth.usersKey }}
            - name: ACL_USERS
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.auth.existingSecret }}, key: {{ quote $.Values.auth.usersKey }}}}
            {{- end }}
          ports:
            {{- range $port, $number := $ports }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
            - {name: http, containerPort: 9121}
          readinessProbe:
            httpGet: {port: http, path: {{ quote $readiness }}}
            initialDelaySeconds: {{ $hasVoters | ternary $.Values.dnsCacheSeconds 0 }}
            periodSeconds: 2
            timeoutSeconds: 6
            failureThreshold: 3
          # The probe passes while the dataset is loading, and lets a script or command run for five minutes.
          livenessProbe:
            httpGet: {port: http, path: /healthz}
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 30
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          millrace/fixed: {{ include "millrace.fixedForVolumes" $this | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "millrace.storageClass" $this }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ quote $values.storage.size }}}}
{{- if $hasVoters }}
---
{{ include "millrace.disruptionBudget" $this }}
{{- end }}
{{- end }}
