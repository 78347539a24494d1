{{/* What Helm can see of this release, as JSON. Without a connection to the cluster, as in `helm template`, it sees nothing. */}}
{{- define "raftkv.seen" -}}
{{- $name := include "raftkv.name" . -}}
{{- $node := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-node" $name) -}}
{{- $coordinator := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-coordinator" $name) -}}
{{- $secret := lookup "v1" "Secret" .Release.Namespace .Values.secret -}}
{{- dict "nodes" (not (empty $node)) "separate" (not (empty $coordinator)) "files" (keys ($secret.data | default dict)) | toJson -}}
{{- end }}

{{/*
"nodes" or "separate". The other one would replace all pods by an empty cluster, so this never guesses. Release.IsInstall is no evidence:
tools that apply the output of `helm template` set it for each upgrade, and volumes outlive `helm uninstall`.
*/}}
{{- define "raftkv.mode" -}}
{{- $seen := include "raftkv.seen" . | fromJson -}}
{{- $running := $seen.separate | ternary "separate" ($seen.nodes | ternary "nodes" "") -}}
{{- $ofSecret := has "cluster.key" $seen.files | ternary "nodes" (has "peers.pem" $seen.files | ternary "separate" "") -}}
{{- $mode := .Values.mode | default $running | default $ofSecret -}}
{{- if not $mode -}}
{{- fail (printf "Helm sees neither pods of this release nor the keys in the secret %s. For a new cluster, create the secret first, or set mode=nodes. For an existing one, set mode=nodes if it has the StatefulSet %s-node, and otherwise mode=separate" .Values.secret (include "raftkv.name" .)) -}}
{{- else if and $running (ne $mode $running) -}}
{{- fail (printf "mode is %s, and this release runs with mode=%s. It cannot change: install another release, and restore a backup there" $mode $running) -}}
{{- end -}}
{{- $mode -}}
{{- end }}
