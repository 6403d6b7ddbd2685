{{- if include "dockchain.enabled" . -}}
{{- if and (.Capabilities.APIVersions.Has "networking.gke.io/v1") (hasPrefix "system-" .Values.priorityClassName) }}
# Outside of kube-system, GKE admits critical pods only if a quota covers them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: dockchain
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
spec:
  hard:
    pods: 1M
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [{{ quote .Values.priorityClassName }}]
{{- end }}
{{- end }}
