# One address for applications without cluster support.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "raftkv.name" . }}
  labels:
    {{- include "raftkv.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "raftkv.selector" (dict "root" . "component" (eq (include "raftkv.mode" .) "nodes" | ternary "node" "server")) | nindent 4 }}
  ports:
    - {name: redis, port: {{ .Values.plain.port }}, targetPort: plain}
