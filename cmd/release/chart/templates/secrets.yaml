{{- $secrets := dict "dockchain-invitation" .Values.invitation "dockchain-proxy" .Values.proxy.url }}
{{- if not (or .Values.existingSecret .Values.invitation .Values.existingInvitation) }}
  {{- /* A new secret would split the site during an upgrade. */}}
  {{- $old := lookup "v1" "Secret" .Release.Namespace "dockchain-site" | dig "data" "secret" "" | b64dec }}
  {{- $_ := set $secrets "dockchain-site" (default (randAlphaNum 64) $old) }}
{{- end }}
{{- range $name, $secret := $secrets }}
{{- if $secret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
data:
  secret: {{ b64enc $secret | quote }}
{{- end }}
{{- end }}
