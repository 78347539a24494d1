{{- /* Checks the values that depend on each other, and renders nothing. values.schema.json checks the single values. */}}

{{- define "raftkv.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $text := toString . }}
{{- $unit := regexFind "[A-Za-z]*$" $text }}
{{- mulf (trimSuffix $unit $text) (get $units $unit) | int64 }}
{{- end }}

{{- $server := .Values.server }}
{{- with (($server.resources).limits).memory }}
{{- $heap := include "raftkv.bytes" (printf "%si" (upper $server.heap)) | int64 }}
{{- if gt (add $heap (include "raftkv.bytes" "256Mi")) (include "raftkv.bytes" . | int64) }}
{{- fail (printf "server.heap is %s, and a server takes all of it at its start. server.resources.limits.memory is %v, and must be at least 256Mi more; add half of the heap" $server.heap .) }}
{{- end }}
{{- end }}

{{- if eq (include "raftkv.mode" .) "nodes" }}
{{- if or (ne (int $server.groups) 1) $server.moreGroups (ne (int $server.groupSize) 3) $server.spares (ne (int .Values.coordinator.replicas) 3) }}
{{- fail "nodes form groups of three by themselves, so server.groups, moreGroups, groupSize, spares and coordinator.replicas have no effect; set nodes to their number, or mode=separate" }}
{{- end }}
{{- else if ne (int (.Values.nodes | default 3)) 3 }}
{{- fail "nodes has no effect with mode=separate; set server.moreGroups" }}
{{- end }}

{{- /* A cluster that exists keeps its sizes. */}}
{{- if .Release.IsInstall }}
{{- range $name, $size := dict "server.groupSize" $server.groupSize "coordinator.replicas" .Values.coordinator.replicas }}
{{- if eq (mod $size 2) 0 }}
{{- fail (printf "%s is %v, which survives no more failures than %d; choose an odd number" $name $size (sub $size 1)) }}
{{- end }}
{{- end }}
{{- end }}

{{- range $server.moreGroups }}
{{- if le (int .) (int $server.groups) }}
{{- fail (printf "server.moreGroups contains %v, and server.groups has that group already; choose a higher number" .) }}
{{- end }}
{{- end }}
