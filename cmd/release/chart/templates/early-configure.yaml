{{- if and (include "dockchain.enabled" .) (.Values.early).enabled (.Values.early).configureContainerd -}}
{{- if ne .Values.distribution "containerd" }}
  {{- fail (printf "early.configureContainerd cannot work: %s generates that configuration" .Values.distribution) }}
{{- end }}
{{- $paths := include "dockchain.paths" . | fromYaml }}
{{- $labels := include "dockchain.labels" . | fromYaml }}
{{- $metadata := dict "name" "dockchain-configure" "namespace" .Release.Namespace "labels" $labels }}
{{- $clusterMetadata := dict "name" (print "dockchain-configure-" .Release.Namespace) "labels" $labels }}
# These pods are separate from the snapshotter's, which then need neither a token nor the machine's processes.
apiVersion: apps/v1
kind: DaemonSet
metadata: {{ toJson $metadata }}
spec:
  selector:
    matchLabels:
      app: dockchain-configure
  updateStrategy:
    {{- include "dockchain.updateStrategy" . | nindent 4 }}
  template:
    metadata:
      {{- include "dockchain.podMetadata" (list . "dockchain-configure" dict) | nindent 6 }}
    spec:
      hostNetwork: true # it opens no port, and need not wait for the pod network
      hostPID: true # for systemctl, and for the machine's files in /proc/1/root
      serviceAccountName: dockchain-configure
      terminationGracePeriodSeconds: 900 # used only to finish a restart, or to take it back
      {{- omit (include "dockchain.earlySettings" . | fromYaml) "automountServiceAccountToken" | toYaml | nindent 6 }}
      containers:
        - name: configure
          {{- omit (include "dockchain.sidecar" . | fromYaml) "securityContext" "resources" | toYaml | nindent 10 }}
          args:
            - --job=configure
            - --root=/proc/1/root
            - {{ print "--socket=" $paths.socket | toJson }}
            - {{ print "--mounts-dir=" $paths.mounts | toJson }}
            - --daemonset={{ .Release.Namespace }}/dockchain-configure
            - --node-name=$(NODE_NAME)
            - --pod=$(POD_NAME)/$(POD_UID)
          env:
            - {name: PATH, value: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          resources:
            requests: {{ (.Values.sidecarResources).requests | default dict | toJson }}
            limits: {{ (.Values.early.resources).limits | default dict | toJson }} # it also runs the machine's programs
          securityContext: {runAsUser: 0, runAsGroup: 0, privileged: true, readOnlyRootFilesystem: true}
          readinessProbe:
            exec:
              command:
                - /dockchain-sidecar
                - --job=configured
                - --root=/proc/1/root
                - {{ print "--socket=" $paths.socket | toJson }}
            periodSeconds: 15
            timeoutSeconds: 10
---
apiVersion: v1
kind: ServiceAccount
metadata: {{ toJson $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ toJson $metadata }}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [dockchain-restart], verbs: [get, patch, delete]}
  - {apiGroups: [apps], resources: [daemonsets], resourceNames: [dockchain-configure], verbs: [get]}
  - {apiGroups: [""], resources: [namespaces], verbs: [get]} # only its own
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{ toJson $clusterMetadata }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, patch]}
{{- range $kind, $role := dict "Role" $metadata "ClusterRole" $clusterMetadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $role }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $role.name }}}
subjects:
  - {{ merge (dict "kind" "ServiceAccount") (omit $metadata "labels") | toJson }}
{{- end }}
{{- $rule := `[object, oldObject].all(node, node.metadata.labels.all(key,
  key == "dockchain/early" || object.metadata.labels[?key] == oldObject.metadata.labels[?key]))` }}
{{- include "dockchain.nodePolicy" (dict "chart" . "account" "dockchain-configure" "field" "labels"
      "rule" $rule "message" "dockchain may only change its own label") }}
{{- end }}
