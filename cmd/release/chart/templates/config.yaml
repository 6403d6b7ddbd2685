{{- if include "dockchain.enabled" . -}}
{{- $files := dict "config.toml" (include "dockchain.config" .) }}
{{- with include "dockchain.trust" . }}
  {{- $_ := set $files "trust.toml" . }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: config
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
{{ dict "data" $files | toYaml }}
{{- end }}
