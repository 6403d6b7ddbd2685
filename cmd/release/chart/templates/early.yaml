{{- if include "dockchain.enabled" . -}}
{{- if (.Values.early).enabled }}
{{- $startsEarly := include "dockchain.startsEarly" . }}
{{- if and $startsEarly .Values.strict }}
  {{- fail "set only one of early.enabled and strict, or add early.verifiedOnly: an early start runs unverified layers" }}
{{- end }}
{{- if and $startsEarly (not (dig "site" true .Values.settings)) }}
  {{- fail "early.enabled needs a site with a secret; remove the empty settings.site" }}
{{- end }}
{{- $paths := include "dockchain.paths" . | fromYaml }}
{{- $_ := required "early.enabled needs paths.mounts; upgrade with --reset-then-reuse-values" $paths.mounts }}
{{- if hasPrefix (print $paths.data "/") (print $paths.mounts "/") }}
  {{- fail "paths.mounts must be outside of paths.data, which the node's user can change" }}
{{- end }}
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: dockchain
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
handler: dockchain
scheduling:
  nodeSelector:
    {{- include "dockchain.configuredMachines" . | nindent 4 }}
---
# The snapshotter has its own pods, so that it keeps running while the nodes restart. They use the default runtime.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: dockchain-mounts
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      app: dockchain-mounts
  minReadySeconds: 10 # a snapshotter that cannot start stops the rollout
  updateStrategy:
    {{- include "dockchain.updateStrategy" . | nindent 4 }}
  template:
    metadata:
      {{- include "dockchain.podMetadata" (list . "dockchain-mounts" dict) | nindent 6 }}
    spec:
      hostNetwork: true # it opens no port, and need not wait for the pod network
      terminationGracePeriodSeconds: 1800 # it ends once no image is arriving
      {{- include "dockchain.earlySettings" . | nindent 6 }}
      containers:
        - name: mounts
          image: {{ toYaml .Values.image }}
          imagePullPolicy: IfNotPresent
          args:
            - mounts
            {{- if $startsEarly }}
            - --socket=/data/api.sock
            {{- else }}
            - --socket=/no-node.sock # only the node can offer a layer that is not verified
            {{- end }}
            - {{ print "--containerd=/containerd/run/" (base $paths.socket) | toJson }}
            - {{ print "--dir=" $paths.mounts | toJson }}
          workingDir: /
          env:
            # The image's home is /data. Root must not take its settings from the node's user.
            - name: HOME
              value: /tmp
            - name: DOCKCHAIN_HOME
              value: /tmp
            - name: GOMEMLIMIT
              value: {{ include "dockchain.goMemLimit" .Values.early.resources | quote }}
          resources:
            {{- toYaml .Values.early.resources | nindent 12 }}
          securityContext:
            runAsUser: 0
            runAsGroup: 0
            privileged: true # for FUSE, loop devices, and mounts that reach the machine
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: mounts
              mountPath: {{ toJson $paths.mounts }} # containerd mounts the paths that the snapshotter names
              mountPropagation: Bidirectional
            - name: snapshotter
              mountPath: /run/dockchain-mounts
            # The whole folder, because containerd replaces its socket. Without propagation, the pod would keep the
            # root file systems of other containers mounted.
            - name: containerd
              mountPath: /containerd/run
              mountPropagation: HostToContainer
            - name: content
              mountPath: {{ toJson $paths.content }} # it follows downloads at the path that containerd reports
              readOnly: true
            {{- if $startsEarly }}
            - name: data
              mountPath: /data # the node names its files by this path
              readOnly: true
            {{- end }}
            - name: tmp
              mountPath: /tmp
      volumes:
        {{- $folders := set (pick $paths "content" "mounts") "snapshotter" "/run/dockchain-mounts" }}
        {{- if $startsEarly }}
          {{- $_ := set $folders "data" $paths.data }}
        {{- end }}
        {{- include "dockchain.folders" $folders | nindent 8 }}
        - name: containerd
          hostPath:
            path: {{ dir $paths.socket | toJson }}
            type: Directory
        - name: tmp
          emptyDir: {}
{{- end }}
{{- end }}
