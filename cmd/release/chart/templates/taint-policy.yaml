{{- if include "dockchain.enabled" . -}}
{{- if and .Values.startupTaint
      (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy") }}
# RBAC can only allow every patch of every Node. This narrows it to one taint of the pod's own machine.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dockchain-{{ .Release.Namespace }}
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [nodes]
        operations: [UPDATE]
  matchConditions:
    - name: sidecar
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:dockchain"
  validations:
    - message: dockchain may change only its own machine
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-name"].orValue([]) == [object.metadata.name]
    - message: dockchain may only remove its start-up taint
      expression: >-
        object.spec.?taints.orValue([]) ==
        oldObject.spec.?taints.orValue([]).filter(t, t.key != {{ quote .Values.startupTaint }})
        {{- range list "labels" "annotations" "finalizers" "ownerReferences" }}
        && object.metadata.?{{ . }} == oldObject.metadata.?{{ . }}
        {{- end }}
        {{- range list "unschedulable" "podCIDRs" "providerID" }}
        && object.spec.?{{ . }} == oldObject.spec.?{{ . }}
        {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dockchain-{{ .Release.Namespace }}
spec:
  policyName: dockchain-{{ .Release.Namespace }}
  validationActions: [Deny]
{{- end }}
{{- end }}
