{{- if eq (include "raftkv.mode" .) "separate" }}
{{- $name := include "raftkv.name" . }}
{{- $selector := include "raftkv.selector" (dict "root" . "component" "server") }}
# The names of the pods. They must exist before the pods are ready, because the pods need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-server
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: clients, port: 7001}
    - {name: admin, port: 9101}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-server
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- /* The number of pods of each StatefulSet. All of them share the services and the budget above. */}}
{{- $sets := dict "server" (mul .Values.server.groups .Values.server.groupSize) }}
{{- range .Values.server.moreGroups }}
{{- $_ := set $sets (printf "group-%d" (int .)) $.Values.server.groupSize }}
{{- end }}
{{- with .Values.server.spares }}
{{- $_ := set $sets "spare" . }}
{{- end }}
{{- range $set, $replicas := $sets }}
{{- $pods := dict "root" $ "component" "server" "set" $set }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-{{ $set }}
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-server
  replicas: {{ $replicas }}
  podManagementPolicy: Parallel
  minReadySeconds: 10
  {{- if eq $set "spare" }}
  # A spare may have become a member of any group. So it must not restart at the same time as the pods of other sets.
  updateStrategy: {type: OnDelete}
  {{- end }}
  selector:
    matchLabels:
      {{- include (eq $set "server" | ternary "raftkv.selector" "raftkv.setLabels") $pods | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "raftkv.setLabels" $pods | nindent 8 }}
    spec:
      # Longer than the transfer of all leaderships.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        {{- include "raftkv.podSecurity" . | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.server.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.server.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- include "raftkv.spread" $pods | nindent 6 }}
      containers:
        - name: server
          image: {{ include "raftkv.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - server
            - --listen=0.0.0.0:7001
            - --announce=$(POD).{{ $name }}-server.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:7001
            - --coordinators={{ include "raftkv.coordinators" . }}
            - --plain={{ .Values.plain.port }}
            - --data=/var/lib/raftkv/server
            - --admin=0.0.0.0:9101
            {{- include "raftkv.secretFiles" . | nindent 12 }}
            {{- if ne (.Values.spread).zones "ignored" }}
            - --zone=$(ZONE)
            {{- end }}
            {{- if eq $set "spare" }}
            - --spare
            {{- end }}
            {{- with .Values.server.settings }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # Kubernetes copies this label from the node. Without the label, the variable is empty.
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: RAFTKV_LOG_FORMAT, value: json}
            - {name: RAFTKV_JAVA_OPTS, value: -Xmx{{ .Values.server.heap }}}
          ports:
            - {name: clients, containerPort: 7001}
            - {name: plain, containerPort: {{ .Values.plain.port }}}
            - {name: admin, containerPort: 9101}
          {{- include "raftkv.probes" "/readyz/server" | nindent 10 }}
          resources:
            {{- toYaml .Values.server.resources | nindent 12 }}
          securityContext:
            {{- include "raftkv.containerSecurity" . | nindent 12 }}
          volumeMounts:
            {{- include "raftkv.mounts" . | nindent 12 }}
      volumes:
        {{- include "raftkv.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    {{- include "raftkv.claim" .Values.server | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
