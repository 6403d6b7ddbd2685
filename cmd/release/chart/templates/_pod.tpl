{{/* dockchain.enabled is not empty unless `enabled` is false. With --reuse-values, the value may be missing. */}}
{{- define "dockchain.enabled" -}}
{{- if ne (toString .Values.enabled) "false" }}true{{ end }}
{{- end }}

{{/* dockchain.podMetadata takes the chart, a pod's label "app", and its own annotations. */}}
{{- define "dockchain.podMetadata" -}}
{{- $values := (first .).Values }}
{{- $release := include "dockchain.releaseLabels" (first .) | fromYaml -}}
labels:
  {{- merge (dict "app" (index . 1)) (default dict $values.podLabels) $release | toYaml | nindent 2 }}
annotations: {{ merge (last .) (default dict $values.podAnnotations) | toJson }}
{{- end }}

{{/* dockchain.podSettings puts a pod on the node's machines. */}}
{{- define "dockchain.podSettings" -}}
automountServiceAccountToken: false
enableServiceLinks: false # their variables would begin with DOCKCHAIN_
{{- range $key, $value := pick .Values "affinity" "imagePullSecrets" "nodeSelector" "priorityClassName" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
tolerations:
  {{- include "dockchain.tolerations" . | nindent 2 }}
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- end }}

{{- define "dockchain.updateStrategy" -}}
{{- $strategy := default dict .Values.updateStrategy }}
{{- if not (has (dig "rollingUpdate" "maxSurge" 0 $strategy | toString) (list "0" "0%")) }}
  {{- fail "updateStrategy cannot have maxSurge: two nodes on a machine would need the same ports and folder" }}
{{- end }}
{{- merge (deepCopy $strategy) (dict "rollingUpdate" (dict "maxUnavailable" "10%")) | toYaml }}
{{- end }}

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

{{/*
dockchain.oneOffSettings is dockchain.podSettings for a single pod. It does not tolerate every taint, because the
scheduler could then pick a machine that is down. Such a machine has a taint with the effect NoExecute.
*/}}
{{- define "dockchain.oneOffSettings" -}}
{{- $spec := include "dockchain.podSettings" . | fromYaml }}
{{- range $spec.tolerations }}
  {{- if not (or .key .effect) }}
    {{- $_ := set . "effect" "NoSchedule" }}
  {{- end }}
{{- end }}
{{- /* Any toleration of this key keeps the API server from adding its own. This value never matches. */}}
{{- $down := dict "key" "node.kubernetes.io/unreachable" "value" "never" "effect" "NoExecute" }}
{{- $_ := set $spec "tolerations" (append $spec.tolerations $down) }}
{{- $_ := set $spec "hostNetwork" true }}
{{- omit $spec "automountServiceAccountToken" | toYaml }}
{{- end }}

{{- define "dockchain.secretPod" -}}
metadata:
  {{- include "dockchain.podMetadata" (list . "dockchain-secret" dict) | nindent 2 }}
spec:
  restartPolicy: OnFailure
  serviceAccountName: dockchain-secret
  {{- include "dockchain.oneOffSettings" . | nindent 2 }}
  containers:
    - name: secret
      {{- omit (include "dockchain.sidecar" . | fromYaml) "securityContext" | toYaml | nindent 6 }}
      args: [--job=secret, --secret={{ .Release.Namespace }}/dockchain-site]
      securityContext:
        {{- include "dockchain.unprivileged" . | nindent 8 }}
{{- end }}
