{{- if (.Values.backup).target }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "raftkv.name" . }}-backup
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 5
      activeDeadlineSeconds: {{ .Values.backup.deadlineSeconds | default 72000 | int }}
      template:
        metadata:
          labels:
            {{- include "raftkv.selector" (dict "root" . "component" "backup") | nindent 12 }}
        spec:
          restartPolicy: OnFailure # The pod keeps its spool, so an interrupted upload continues.
          {{- with .Values.backup.serviceAccount }}
          serviceAccountName: {{ . }}
          {{- end }}
          automountServiceAccountToken: false
          securityContext:
            {{- include "raftkv.podSecurity" . | nindent 12 }}
          {{- with .Values.image.pullSecrets }}
          imagePullSecrets:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          containers:
            - name: backup
              image: {{ include "raftkv.image" . }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              {{- if eq (include "raftkv.mode" .) "nodes" }}
              # The peer key is a part of the key file.
              command:
                - /bin/sh
                - -ec
                - umask 077; sed -n '/^file peers.pem/,/^file /{/^file /!p}' /etc/raftkv/cluster.key > /tmp/peers.pem; exec raftkv "$@"
                - sh
              args:
                - backup
                - --coordinators={{ include "raftkv.nodes" (dict "root" . "count" .Values.nodes "port" 8379) }}
                - --peer-key=/tmp/peers.pem
              {{- else }}
              args:
                - backup
                - --coordinators={{ include "raftkv.coordinators" . }}
                - --peer-key=/etc/raftkv/peers.pem
              {{- end }}
                - --spool=/tmp/spool
                - --keep={{ .Values.backup.keep }}
                - {{ .Values.backup.target | quote }}
              {{- with .Values.backup.secret }}
              envFrom:
                - secretRef: {name: {{ . }}}
              {{- end }}
              resources:
                {{- toYaml .Values.backup.resources | nindent 16 }}
              securityContext:
                {{- include "raftkv.containerSecurity" . | nindent 16 }}
              volumeMounts:
                - {name: secret, mountPath: /etc/raftkv, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            {{- include "raftkv.volumes" . | nindent 12 }}
{{- end }}
