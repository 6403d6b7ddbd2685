{{/* dockchain.usesAPI is not empty if the sidecar calls the API server. */}}
{{- define "dockchain.usesAPI" -}}
{{- if or .Values.zones .Values.startupTaint .Values.strict }}true{{ end }}
{{- end }}

{{/* dockchain.siteSecret names the Secret that makes a node a member. */}}
{{- define "dockchain.siteSecret" -}}
{{- $given := compact (list .Values.existingSecret .Values.existingInvitation
      (and .Values.invitation "dockchain-invitation")) }}
{{- if gt (len $given) 1 }}
  {{- fail "set only one of existingSecret, invitation and existingInvitation" }}
{{- end }}
{{- first $given | default "dockchain-site" }}
{{- end }}

{{/* dockchain.tolerations lists the configured tolerations, and one for the start-up taint. */}}
{{- define "dockchain.tolerations" -}}
{{- $tolerations := default list .Values.tolerations }}
{{- with .Values.startupTaint }}
  {{- $tolerations = append $tolerations (dict "key" . "operator" "Exists") }}
{{- end }}
{{- toYaml $tolerations }}
{{- end }}

{{/* dockchain.goMemLimit is GOMEMLIMIT for the given resources. The rest is for code, buffers and kubectl exec. */}}
{{- define "dockchain.goMemLimit" -}}
{{- with dig "limits" "memory" "" (default dict .) }}
  {{- $unit := regexFind "[MG]i?" . }}
  {{- $bytes := mulf (trimSuffix $unit .) (get (dict "M" 1e6 "G" 1e9 "Mi" 1048576 "Gi" 1073741824) $unit) }}
  {{- printf "%dMiB" (divf (mulf $bytes 0.8) 1048576 | int) }}
{{- else }}
  {{- "off" }}
{{- end }}
{{- end }}

{{/* dockchain.unprivileged is the securityContext of the node's user. */}}
{{- define "dockchain.unprivileged" -}}
runAsUser: 65534
runAsGroup: 65534
runAsNonRoot: true
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* dockchain.probe asks the node's registry, as containerd does. */}}
{{- define "dockchain.probe" -}}
httpGet:
  host: 127.0.0.1
  port: {{ .Values.ports.registry }}
  path: /v2/
{{- end }}
