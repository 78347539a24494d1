{{- if eq (include "raftkv.mode" .) "nodes" }}
{{- $name := include "raftkv.name" . }}
{{- $pods := dict "root" . "component" "node" "set" "node" }}
{{- $selector := include "raftkv.selector" $pods }}
# The names of the pods. They must exist before the pods are ready, because the pods need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-node
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: clients, port: 7379}
    - {name: admin, port: 9379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-node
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
  name: {{ $name }}-node
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-node
  replicas: {{ .Values.nodes }}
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
        - name: node
          image: {{ include "raftkv.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - node
            - --address={{ include "raftkv.nodeHost" (dict "root" . "pod" "$(POD)") }}:7379
            # The first three found the cluster, and each further pod joins it. So more pods restart none.
            - --peers={{ include "raftkv.nodes" (dict "root" . "count" 3 "port" 7379) }}
            - --port={{ .Values.plain.port }}
            - --bind=*
            - --shards={{ .Values.shards }}
            - --dir=/var/lib/raftkv
            - --admin=0.0.0.0:9379
            - --key-file=/etc/raftkv/cluster.key
            - --tls-cert-file=/etc/raftkv/server.pem
            - --tls-only=yes
            - --requirepass-file=/etc/raftkv/password
            {{- if ne (.Values.spread).zones "ignored" }}
            - --zone=$(ZONE)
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
            - {name: clients, containerPort: 7379}
            - {name: plain, containerPort: {{ .Values.plain.port }}}
            - {name: admin, containerPort: 9379}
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
