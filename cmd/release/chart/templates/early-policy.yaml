{{- if and (include "dockchain.enabled" .) (.Values.early).enabled -}}
{{- with include "dockchain.mutatingPolicyAPI" . }}
# Gives new pods the class and the annotation, in namespaces with the label dockchain/early=true.
apiVersion: {{ . }}
kind: MutatingAdmissionPolicy
metadata:
  name: dockchain-early
  labels:
    {{- include "dockchain.labels" $ | nindent 4 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector:
      matchLabels: {dockchain/early: "true"}
      matchExpressions: # the snapshotter must not depend on itself
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [{{ quote $.Release.Namespace }}]}
    objectSelector:
      matchExpressions:
        - {key: dockchain/early, operator: NotIn, values: ["false"]}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
  matchConditions:
    - name: no-other-class
      expression: object.spec.?runtimeClassName.orValue("dockchain") == "dockchain"
    # The class restricts a pod to configured machines, so these could be left without one.
    - name: not-bound-to-a-machine
      expression: >-
        object.spec.?nodeName.orValue("") == ""
        && !object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == "DaemonSet")
    - name: not-for-other-machines
      expression: >-
        object.spec.?os.?name.orValue("linux") == "linux"
        {{- range $key, $value := include "dockchain.configuredMachines" $ | fromYaml }}
        && object.spec.?nodeSelector[?{{ quote $key }}].orValue({{ quote $value }}) == {{ quote $value }}
        {{- end }}
  mutations:
    # containerd pulls by the annotation, unless the kubelet has the feature gate RuntimeClassInImageCriApi.
    - patchType: JSONPatch # ApplyConfiguration fails for a pod that lists a variable twice
      jsonPatch:
        expression: >-
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}]) + [
          JSONPatch{op: "add", path: "/metadata/annotations/io.containerd.cri.runtime-handler", value: "dockchain"},
          {{- if $.Values.early.configureContainerd }}
          JSONPatch{op: "add", path: "/metadata/annotations/dockchain~1if-pending",
          value: "Needs a machine with the snapshotter. To see why one lacks it: "
          + "kubectl -n {{ $.Release.Namespace }} events --types=Warning"},
          {{- end }}
          JSONPatch{op: "add", path: "/spec/runtimeClassName", value: "dockchain"}]
---
apiVersion: {{ . }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dockchain-early
  labels:
    {{- include "dockchain.labels" $ | nindent 4 }}
spec:
  policyName: dockchain-early
{{- end }}
{{- end }}
