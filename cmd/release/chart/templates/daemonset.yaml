{{- if include "dockchain.enabled" . -}}
{{- $image := required "image is required, such as --set image=registry.example/dockchain:1" .Values.image | toYaml }}
{{- $paths := include "dockchain.paths" . | fromYaml }}
{{- $trust := include "dockchain.trust" . }}
{{- $settings := list (include "dockchain.config" .) $trust .Values.invitation .Values.proxy.url }}
{{- $usesAPI := include "dockchain.usesAPI" . }}
{{- /* The node reads its settings once, so a change must replace the pods. */}}
{{- $annotations := dict "checksum/settings" (toJson $settings | sha256sum | trunc 8)
      "kubectl.kubernetes.io/default-container" "node" }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: dockchain
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      app: dockchain
  updateStrategy:
    {{- include "dockchain.updateStrategy" . | nindent 4 }}
  template:
    metadata:
      {{- include "dockchain.podMetadata" (list . "dockchain" $annotations) | nindent 6 }}
    spec:
      hostNetwork: true # containerd asks 127.0.0.1
      dnsPolicy: ClusterFirstWithHostNet
      {{- /* Always named: if the field is removed, the API server restores it from its deprecated alias. */}}
      serviceAccountName: {{ if $usesAPI }}dockchain{{ else }}default{{ end }}
      terminationGracePeriodSeconds: 30
      {{- include "dockchain.podSettings" . | nindent 6 }}
      initContainers:
        # The kubelet creates the data directory for root. This gives it to the node's user.
        - name: data
          image: {{ $image }}
          imagePullPolicy: IfNotPresent
          args: [setup, data, /data]
          env:
            - name: HOME
              value: / # the image's HOME is /data, which only the node's user may enter
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [CHOWN]
          volumeMounts:
            - name: data
              mountPath: /data
        {{- if $trust }}
        # A mount at /data/trust.toml would leave an empty file on the machine, with which no later node starts.
        - name: trust
          image: {{ $image }}
          imagePullPolicy: IfNotPresent
          args: [setup, data, /data, --trust, /config/trust.toml]
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "dockchain.unprivileged" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /config
              readOnly: true
        {{- end }}
      containers:
        # containerd waits for a mirror that hangs. This sidecar lists the node only while it answers.
        # It starts first, because the node needs the machine's mirrors for its first pull.
        - name: containerd
          {{- include "dockchain.sidecar" . | nindent 10 }}
          args:
            {{- include "dockchain.hostsArgs" . | nindent 12 }}
            - {{ print "--socket=/containerd/run/" (base $paths.socket) | toJson }}
            - --ca=/run/node/ca.crt
            - --export=/run/machine
            {{- if and .Values.strict (not .Values.prepulled) }}
            - {{ print "--image=" .Values.image | toJson }}
            {{- end }}
            {{- if .Values.machineLogins }}
            - --logins
            {{- end }}
            {{- if or .Values.zones .Values.startupTaint }}
            - --node-name=$(NODE_NAME)
            {{- end }}
            {{- with .Values.startupTaint }}
            - --remove-taint={{ . }}
            {{- end }}
            {{- if .Values.zones }}
            - --zone
            {{- end }}
          env:
            - name: GOMEMLIMIT
              value: {{ include "dockchain.goMemLimit" .Values.sidecarResources | quote }}
            {{- if or .Values.zones .Values.startupTaint }}
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            {{- end }}
          {{- if or .Values.strict .Values.startupTaint }}
          # Ready means that containerd has pulled through the node.
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: {{ .Values.ports.registry }}, path: /dockchain/ready}
            periodSeconds: 3
            timeoutSeconds: 5
          {{- end }}
          volumeMounts:
            {{- include "dockchain.hostsMounts" . | nindent 12 }}
            - name: socket
              mountPath: /containerd/run # the whole folder, because containerd replaces its socket
              readOnly: true
            - name: resolver
              mountPath: /host/etc/resolv.conf
              readOnly: true
            - name: node
              mountPath: /run/node
              readOnly: true
            - name: machine
              mountPath: /run/machine
        - name: node
          image: {{ $image }}
          imagePullPolicy: IfNotPresent
          args: [run]
          env:
            - name: DOCKCHAIN_CONFIG
              value: /config/config.toml
            - name: GOGC
              value: "25" # most of the heap is a database buffer that is reserved, but hardly used
            - name: GOMEMLIMIT
              value: {{ include "dockchain.goMemLimit" .Values.resources | quote }}
            {{- if .Values.proxy.url }}
            - name: DOCKCHAIN_PROXY
              valueFrom:
                secretKeyRef: {name: dockchain-proxy, key: secret}
            {{- end }}
            {{- if .Values.serviceMonitor.enabled }}
            # Only the machine's address in the cluster, since it may also have a public one.
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: DOCKCHAIN_METRICS
              value: "[$(POD_IP)]:{{ .Values.ports.metrics }}"
            {{- end }}
            {{- if .Values.machineLogins }}
            - name: REGISTRY_AUTH_FILE
              value: /run/machine/auth.json
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "dockchain.unprivileged" . | nindent 12 }}
          # After a crash, the node may need minutes to check its files.
          startupProbe:
            {{- include "dockchain.probe" . | nindent 12 }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          readinessProbe:
            {{- include "dockchain.probe" . | nindent 12 }}
            periodSeconds: 5
            timeoutSeconds: 5
          # New pulls bypass a node that hangs, so there is time to be sure.
          livenessProbe:
            {{- include "dockchain.probe" . | nindent 12 }}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /config
              readOnly: true
            - name: site
              mountPath: /site
              readOnly: true
            - name: tmp
              mountPath: /tmp
            - name: content
              mountPath: /containerd/content
              readOnly: true
            - name: node
              mountPath: /run/node
            - name: machine
              mountPath: /run/machine
              readOnly: true
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "dockchain.hostsVolumes" . | nindent 8 }}
        {{- include "dockchain.folders" (set (pick $paths "data" "content") "socket" (dir $paths.socket)) | nindent 8 }}
        - name: resolver
          hostPath:
            path: /etc/resolv.conf
            type: File
        - name: config
          configMap:
            name: config
        - name: site
          secret:
            secretName: {{ include "dockchain.siteSecret" . | toYaml }}
        - name: tmp
          emptyDir: {}
        - name: node # from the node to the sidecar
          emptyDir: {}
        - name: machine # from the sidecar to the node, also when the disk is full
          emptyDir: {medium: Memory}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
