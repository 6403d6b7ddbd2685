{{- if include "dockchain.enabled" . -}}
{{- /* Helm cannot generate the secret: helm template would make a new one each time, and split the site. */}}
{{- if not (or .Values.existingSecret .Values.invitation .Values.existingInvitation
      (lookup "v1" "Secret" .Release.Namespace "dockchain-site")) }}
{{- $pod := include "dockchain.secretPod" . }}
{{- $labels := include "dockchain.labels" . | fromYaml }}
{{- $metadata := dict "name" "dockchain-secret" "namespace" .Release.Namespace "labels" $labels }}
apiVersion: v1
kind: ServiceAccount
metadata: {{ toJson $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ toJson $metadata }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: dockchain-secret}
subjects:
  - {{ merge (dict "kind" "ServiceAccount") (omit $metadata "labels") | toJson }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: dockchain-secret-{{ print $pod .Release.Revision | sha256sum | trunc 8 }} # a Job cannot be changed
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
spec:
  template:
    {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
