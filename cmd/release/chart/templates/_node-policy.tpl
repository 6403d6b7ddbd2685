{{/*
dockchain.nodePolicy narrows an account's right to patch Nodes, which RBAC can only give for all fields of all Nodes.
It takes the chart, the account, the one field that may change, a rule for that field, and a message.

The version decides, because helm template discovers no APIs. A Helm that was built from source reports v1.20.0 if it
knows no version.
*/}}
{{- define "dockchain.nodePolicy" -}}
{{- $version := .chart.Capabilities.KubeVersion.Version }}
{{- if or (semverCompare ">=1.30.0-0" $version) (eq $version "v1.20.0") }}
{{- $namespace := .chart.Release.Namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .account }}-{{ $namespace }}
  labels:
    {{- include "dockchain.labels" .chart | nindent 4 }}
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [nodes]
        operations: [UPDATE]
  matchConditions:
    - name: sidecar
      expression: request.userInfo.username == "system:serviceaccount:{{ $namespace }}:{{ .account }}"
  validations:
    - message: dockchain may change only its own machine
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-name"].orValue([]) == [object.metadata.name]
    - message: {{ .message }}
      expression: >-
        {{- .rule | nindent 8 }}
        {{- range without (list "labels" "annotations" "finalizers" "ownerReferences") .field }}
        && object.metadata.?{{ . }} == oldObject.metadata.?{{ . }}
        {{- end }}
        {{- range without (list "taints" "unschedulable" "podCIDRs" "providerID") .field }}
        && object.spec.?{{ . }} == oldObject.spec.?{{ . }}
        {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .account }}-{{ $namespace }}
  labels:
    {{- include "dockchain.labels" .chart | nindent 4 }}
spec:
  policyName: {{ .account }}-{{ $namespace }}
  validationActions: [Deny]
{{- end }}
{{- end }}
