{{- define "dockchain.keptIfStrict" -}}
name: dockchain
namespace: {{ quote .Release.Namespace }}
labels:
  {{- include "dockchain.labels" . | nindent 2 }}
{{- if .Values.strict }}
annotations:
  helm.sh/resource-policy: keep # with it, pods that end can confirm the removal at once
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
# A strict pod reads its DaemonSet to distinguish an update from a removal.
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
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get{{ if .Values.startupTaint }}, watch, patch{{ end }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dockchain-{{ .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dockchain-{{ .Release.Namespace }}
{{ include "dockchain.subjects" . }}
{{- end }}
{{- end }}
