{{/* A quantity that values.schema.json allows, in whole MiB. */}}
{{- define "millrace.mebibytes" -}}
{{- $bytes := dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{ divf (mulf (regexFind "[0-9.]+" .) (get $bytes (regexFind "[MGT]i?" .))) 1048576 | int }}
{{- end }}

{{/* maxmemory as a percentage of the limit: two thirds of what 192 MiB leave, as in MemoryAdvice. The JVM uses about 170 MiB, so the minimum of 5 % still fits. */}}
{{- define "millrace.maxmemoryPercent" -}}
{{- $limit := include "millrace.mebibytes" .Values.nodes.resources.limits.memory | int -}}
{{- if lt $limit 180 }}{{ fail "nodes.resources.limits.memory must be at least 180Mi: the JVM alone takes about 170Mi" }}{{ end -}}
{{ div (sub $limit 192 | mul 200) (mul 3 $limit) | max 5 }}
{{- end }}
