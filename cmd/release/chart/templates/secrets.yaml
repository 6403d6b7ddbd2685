{{- if include "dockchain.enabled" . -}}
{{- $secrets := dict "dockchain-invitation" .Values.invitation "dockchain-proxy" .Values.proxy.url }}
{{- if not (or .Values.existingSecret .Values.invitation .Values.existingInvitation) }}
  {{- /* Earlier charts had the site's secret in their manifest. Helm would delete it if it were missing now. */}}
  {{- $old := lookup "v1" "Secret" .Release.Namespace "dockchain-site" }}
  {{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $old) .Release.Name }}
    {{- $_ := set $secrets "dockchain-site" (dig "data" "secret" "" $old | b64dec) }}
  {{- end }}
{{- end }}
{{- range $name, $secret := $secrets }}
{{- if $secret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "dockchain.labels" $ | nindent 4 }}
data:
  secret: {{ b64enc $secret | quote }}
{{- end }}
{{- end }}
{{- end }}
