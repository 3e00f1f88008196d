{{/* Configuration shared by nodes and voters. Takes (list $ port). */}}
{{- define "millrace.common.conf" -}}
{{- $ := first . -}}
# Below the volume's root, which may hold lost+found.
dir /data/millrace
http-port 9121
# This accepts IPv6 too.
http-bind 0.0.0.0
{{- if not $.Values.auth.enabled }}
protected-mode no
{{- end }}
{{- if $.Values.tls.existingSecret }}
port 0
tls-port {{ last . }}
tls-replication yes
tls-cert-file /etc/millrace-tls/tls.crt
tls-key-file /etc/millrace-tls/tls.key
tls-ca-cert-file /etc/millrace-tls/ca.crt
tls-auth-clients {{ $.Values.tls.clientCertificates | ternary "yes" "no" }}
tls-auto-reload-interval 10
{{- else }}
port {{ last . }}
{{- end }}
{{- if eq $.Values.mode "voters" }}
consensus-voters {{ include "millrace.voters" $ }}
{{- end }}
{{- end }}

{{- define "millrace.node.conf" -}}
{{ include "millrace.common.conf" (list . 6379) }}
maxmemory {{ include "millrace.maxmemoryPercent" . }}%
{{- if ge (include "millrace.replicas" (list . "node") | int) 3 }}
min-replicas-to-write 1
{{- end }}
{{ .Values.nodes.config }}
{{- end }}

{{- define "millrace.voter.conf" -}}
{{ include "millrace.common.conf" (list . 26379) }}
{{ .Values.voters.config }}
{{- end }}

{{- define "millrace.haproxy.cfg" -}}
global
  maxconn {{ int .Values.proxy.maxConnections }}
  nbthread 2
  # Clients keep their connections, so a stopping proxy would wait until it is killed.
  hard-stop-after 15s
  log stdout format raw daemon notice

resolvers cluster
  parse-resolv-conf
  accepted_payload_size 8192
  hold nx 5s
  # While DNS fails, the last addresses stay in use.
  hold timeout 24d
  hold refused 24d
  hold other 24d

defaults
  log global
  timeout connect 2s
  timeout check 2s
  # Subscribers and blocked clients are silent for long. TCP keepalive finds dead peers.
  timeout client 24d
  timeout server 24d
  timeout client-fin 30s
  timeout server-fin 30s
  option tcpka

listen leader
  mode tcp
  bind "$ANY_ADDRESS:6379" v4v6
  # A node whose name resolves again counts as up until its first check, so stay with the leader.
  stick-table type integer size 1
  stick on int(1)
  # Without the 1, a client that connects just after a handover waits for three attempts on the former leader.
  option redispatch 1
  option httpchk GET /readyz?role=master
  default-server check port 9121 inter 500ms fastinter 200ms rise 1 fall 2 on-marked-down shutdown-sessions resolvers cluster init-addr none
  {{- range include "millrace.hosts" (list . "node") | splitList " " }}
  server {{ splitList "." . | first }} {{ . }}:6379
  {{- end }}

frontend ready
  mode http
  bind "$ANY_ADDRESS:8404" v4v6
  timeout client 5s
  monitor-uri /readyz
  monitor fail if { nbsrv(leader) eq 0 }
{{- end }}
