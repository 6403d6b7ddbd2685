{{- define "dockchain.keptIfStrict" -}}
name: dockchain
namespace: {{ quote .Release.Namespace }}
{{- if .Values.strict }}
annotations:
  helm.sh/resource-policy: keep # the pods still need it while they end
{{- end }}
{{- end }}

{{- define "dockchain.subjects" -}}
subjects:
  - kind: ServiceAccount
    name: dockchain
    namespace: {{ quote .Release.Namespace }}
{{- end }}

{{- if include "dockchain.enabled" . }}
{{- if include "dockchain.usesAPI" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "dockchain.keptIfStrict" . | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

{{- if .Values.strict }}
---
# A strict pod restores containerd's files only if its DaemonSet is gone, and not during an update.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "dockchain.keptIfStrict" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [dockchain]
    verbs: [get]
  - apiGroups: [""]
    resources: [namespaces] # only its own
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "dockchain.keptIfStrict" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dockchain
{{ include "dockchain.subjects" . }}
{{- end }}

{{- if or .Values.zones .Values.startupTaint }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dockchain-{{ .Release.Namespace }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get{{ if .Values.startupTaint }}, watch, patch{{ end }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dockchain-{{ .Release.Namespace }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dockchain-{{ .Release.Namespace }}
{{ include "dockchain.subjects" . }}
{{- end }}
{{- end }}
