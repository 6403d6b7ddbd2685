apiVersion: v1
kind: ConfigMap
metadata:
  name: config
  namespace: {{ quote .Release.Namespace }}
data:
  {{- dict "config.toml" (include "dockchain.config" .) | toYaml | nindent 2 }}
  {{- with include "dockchain.trust" . }}
  {{- dict "trust.toml" . | toYaml | nindent 2 }}
  {{- end }}
