{{- if eq (include "raftkv.mode" .) "separate" }}
{{- $name := include "raftkv.name" . }}
{{- $pods := dict "root" . "component" "coordinator" "set" "coordinator" }}
{{- $selector := include "raftkv.selector" $pods }}
# The names of the pods. They must exist before the pods are ready, because the pods need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-coordinator
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: clients, port: 50000}
    - {name: admin, port: 9100}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-coordinator
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-coordinator
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-coordinator
  replicas: {{ .Values.coordinator.replicas }}
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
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
      {{- with .Values.coordinator.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.coordinator.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- include "raftkv.spread" $pods | nindent 6 }}
      containers:
        - name: coordinator
          image: {{ include "raftkv.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - coordinator
            - --listen=$(POD).{{ $name }}-coordinator.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:50000
            - --members={{ include "raftkv.coordinators" . }}
            - --shards={{ .Values.shards }}
            - --data=/var/lib/raftkv/coordinator
            - --admin=0.0.0.0:9100
            {{- include "raftkv.secretFiles" . | nindent 12 }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: RAFTKV_LOG_FORMAT, value: json}
          ports:
            - {name: clients, containerPort: 50000}
            - {name: admin, containerPort: 9100}
          {{- include "raftkv.probes" "/readyz" | nindent 10 }}
          resources:
            {{- toYaml .Values.coordinator.resources | nindent 12 }}
          securityContext:
            {{- include "raftkv.containerSecurity" . | nindent 12 }}
          volumeMounts:
            {{- include "raftkv.mounts" . | nindent 12 }}
      volumes:
        {{- include "raftkv.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    {{- include "raftkv.claim" .Values.coordinator | nindent 4 }}
{{- end }}
