{{- if include "dockchain.enabled" . -}}
# The name by which the nodes find each other.
apiVersion: v1
kind: Service
metadata:
  name: peers
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: dockchain
  ports:
    - name: peers
      port: {{ .Values.ports.peers }}
{{- end }}
