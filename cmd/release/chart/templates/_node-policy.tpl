{{/*
dockchain.nodePolicy narrows an account's right to patch Nodes, which RBAC can only give for all fields of all Nodes.
It takes the chart, the account, the one field that may change, a rule for that field, and a message.
*/}}
{{- define "dockchain.nodePolicy" -}}
{{- if .chart.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy" }}
{{- $namespace := .chart.Release.Namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .account }}-{{ $namespace }}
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
spec:
  policyName: {{ .account }}-{{ $namespace }}
  validationActions: [Deny]
{{- end }}
{{- end }}
