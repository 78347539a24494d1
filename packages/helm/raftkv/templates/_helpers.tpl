{{- define "raftkv.name" -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{- define "raftkv.labels" -}}
app.kubernetes.io/name: raftkv
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "raftkv.selector" -}}
app.kubernetes.io/name: raftkv
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "raftkv.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The names of the pods. Names stay when pods return with new addresses, so they identify nodes and servers. */}}
{{- define "raftkv.coordinators" -}}
{{- $name := include "raftkv.name" . -}}
{{- range $i := until (int .Values.coordinator.replicas) -}}
{{- if $i }},{{ end }}{{ $name }}-coordinator-{{ $i }}.{{ $name }}-coordinator.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}:50000
{{- end -}}
{{- end }}

{{- define "raftkv.nodeHost" -}}
{{ .pod }}.{{ include "raftkv.name" .root }}-node.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/* One port of each of the first nodes. */}}
{{- define "raftkv.nodes" -}}
{{- range $i := until (int .count) -}}
{{- if $i }},{{ end }}{{ include "raftkv.nodeHost" (dict "root" $.root "pod" (printf "%s-node-%d" (include "raftkv.name" $.root) $i)) }}:{{ $.port }}
{{- end -}}
{{- end }}

{{- define "raftkv.secretFiles" -}}
- --peer-key=/etc/raftkv/peers.pem
- --tls-cert-file=/etc/raftkv/server.pem
- --tls-only
- --requirepass-file=/etc/raftkv/password
{{- end }}

{{- define "raftkv.podSecurity" -}}
runAsNonRoot: true
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "raftkv.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* A process that is not live must be restarted. One that is not ready waits for others, or is behind them. */}}
{{- define "raftkv.probes" -}}
startupProbe:
  httpGet: {path: /livez, port: admin}
  periodSeconds: 5
  failureThreshold: 360
livenessProbe:
  httpGet: {path: /livez, port: admin}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: {{ . }}, port: admin}
  periodSeconds: 5
  timeoutSeconds: 5
{{- end }}

{{- define "raftkv.volumes" -}}
- name: secret
  secret: {secretName: {{ .Values.secret }}, defaultMode: 0440}
- name: tmp
  emptyDir: {}
{{- end }}

{{- define "raftkv.mounts" -}}
- {name: data, mountPath: /var/lib/raftkv}
- {name: secret, mountPath: /etc/raftkv, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- end }}

{{/* The labels of the pods of one StatefulSet. Its selector cannot change, so it may have fewer. */}}
{{- define "raftkv.setLabels" -}}
{{ include "raftkv.selector" . }}
raftkv/set: {{ .set }}
{{- end }}

{{/* Keeps the pods of one StatefulSet on different nodes, and evenly in the zones. */}}
{{- define "raftkv.spread" -}}
{{- $spread := .root.Values.spread | default dict -}}
{{- $pods := dict "matchLabels" (include "raftkv.setLabels" . | fromYaml) -}}
{{- $node := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $pods -}}
affinity:
  podAntiAffinity:
    {{- if eq $spread.nodes "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - {{ toJson $node }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm: {{ toJson $node }}
    {{- end }}
{{- if ne $spread.zones "ignored" }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: {{ eq $spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
    labelSelector: {{ toJson $pods }}
{{- end }}
{{- end }}

{{- define "raftkv.claim" -}}
- metadata: {name: data}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .storageClass }}
    storageClassName: {{ . }}
    {{- end }}
    resources:
      requests: {storage: {{ .storage }}}
{{- end }}
