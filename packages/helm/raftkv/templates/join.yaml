{{- /* Adds a group unless the map has one of its servers. Spares may have replaced the others. */}}
{{- define "raftkv.join" -}}
{{- $name := include "raftkv.name" .root }}
{{- $servers := list }}
{{- range $i := until (int .root.Values.server.groupSize) }}
{{- $pod := printf "%s-%s-%d" $name $.set (add $.first $i) }}
{{- $servers = append $servers (printf "%s.%s-server.%s.svc.%s:7001" $pod $name $.root.Release.Namespace $.root.Values.clusterDomain) }}
{{- end -}}
grep -qF -e {{ join " -e " $servers }} /tmp/map || ctl join {{ .group }} {{ join "," $servers }}
{{- if ne (.root.Values.spread).zones "required" }} --force{{ end }}
{{- end }}
{{- if eq (include "raftkv.mode" .) "separate" }}
{{- $name := include "raftkv.name" . }}
# Makes the groups of servers. A group that exists stays as it is.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-join
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 20
  template:
    metadata:
      labels:
        {{- include "raftkv.selector" (dict "root" . "component" "join") | nindent 8 }}
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      securityContext:
        {{- include "raftkv.podSecurity" . | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: join
          image: {{ include "raftkv.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/bin/sh, -ec]
          args:
            - |
              ctl() {
                  raftkv ctl --coordinators "$COORDINATORS" --peer-key /etc/raftkv/peers.pem --timeout 1m "$@"
              }
              ctl query >/tmp/map
              {{- $size := int .Values.server.groupSize }}
              {{- range $i := until (int .Values.server.groups) }}
              {{ include "raftkv.join" (dict "root" $ "group" (add1 $i) "set" "server" "first" (mul $i $size)) }}
              {{- end }}
              {{- range .Values.server.moreGroups }}
              {{ include "raftkv.join" (dict "root" $ "group" (int .) "set" (printf "group-%d" (int .)) "first" 0) }}
              {{- end }}
          env:
            - {name: COORDINATORS, value: "{{ include "raftkv.coordinators" . }}"}
          securityContext:
            {{- include "raftkv.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: secret, mountPath: /etc/raftkv, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        {{- include "raftkv.volumes" . | nindent 8 }}
{{- end }}
