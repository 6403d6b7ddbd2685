{{- $image := required "image is required, such as --set image=registry.example/dockchain:1" .Values.image | toYaml }}
{{- $preset := get (.Files.Get "files/distributions.yaml" | fromYaml) .Values.distribution }}
{{- $paths := merge (deepCopy .Values.paths) $preset }}
{{- $certificates := concat $preset.certificates (default list .Values.paths.certificates) | uniq }}
{{- $certificates = without $certificates "" $paths.config $paths.hosts }}
{{- $trust := include "dockchain.trust" . }}
{{- $settings := list (include "dockchain.config" .) $trust .Values.invitation .Values.proxy.url }}
{{- $usesAPI := include "dockchain.usesAPI" . -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: dockchain
  namespace: {{ quote .Release.Namespace }}
spec:
  selector:
    matchLabels:
      app: dockchain
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app: dockchain
      annotations:
        kubectl.kubernetes.io/default-container: node
        # The node reads its settings once, so a change must replace the pods.
        checksum/settings: {{ toJson $settings | sha256sum | trunc 8 | quote }}
    spec:
      hostNetwork: true # containerd asks 127.0.0.1
      dnsPolicy: ClusterFirstWithHostNet
      {{- /* Always named: if the field is removed, the API server restores it from its deprecated alias. */}}
      serviceAccountName: {{ if $usesAPI }}dockchain{{ else }}default{{ end }}
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables would begin with DOCKCHAIN_
      terminationGracePeriodSeconds: 30
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "priorityClassName" }}
      {{- if $value }}
      {{- dict $key $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      tolerations:
        {{- include "dockchain.tolerations" . | nindent 8 }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      initContainers:
        # The kubelet creates the data directory for root. This gives it to the node's user.
        - name: data
          image: {{ $image }}
          imagePullPolicy: IfNotPresent
          args: [setup, data, /data]
          env:
            - name: HOME
              value: / # the image's HOME is /data, which only the node's user may enter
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
        # containerd waits for a mirror that hangs. This sidecar lists the node only while it answers.
        - name: containerd
          image: {{ $image }}
          imagePullPolicy: IfNotPresent
          command: [/dockchain-sidecar]
          args:
            - --root=/host
            - {{ print "--config-dir=" $paths.config | toJson }}
            - {{ print "--hosts-dir=" $paths.hosts | toJson }}
            - --registry=127.0.0.1:{{ .Values.ports.registry }}
            - --ca=/run/node/ca.crt
            - --export=/run/machine
            {{- range .Values.except }}
            - --except={{ . }}
            {{- end }}
            {{- if .Values.strict }}
            - --strict
            - --daemonset={{ .Release.Namespace }}/dockchain
            {{- if not .Values.prepulled }}
            - {{ print "--image=" .Values.image | toJson }}
            {{- end }}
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
          workingDir: /
          env:
            - name: GOMEMLIMIT
              value: {{ include "dockchain.goMemLimit" .Values.sidecarResources | quote }}
            {{- if or .Values.zones .Values.startupTaint }}
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            {{- end }}
          resources:
            {{- toYaml .Values.sidecarResources | nindent 12 }}
          securityContext:
            runAsUser: 0 # the owner of containerd's files
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: containerd
              mountPath: {{ print "/host" $paths.config | toJson }}
              readOnly: true
            - name: certs
              mountPath: {{ print "/host" $paths.hosts | toJson }}
            - name: resolver
              mountPath: /host/etc/resolv.conf
              readOnly: true
            {{- range $i, $path := $certificates }}
            - name: certificates-{{ $i }}
              mountPath: {{ print "/host" $path | toJson }}
              readOnly: true
            {{- end }}
            - name: node
              mountPath: /run/node
              readOnly: true
            - name: machine
              mountPath: /run/machine
            {{- if $usesAPI }}
            - name: token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
            {{- end }}
      volumes:
        {{- $dirs := dict "data" $paths.data "containerd" $paths.config "certs" $paths.hosts "content" $paths.content }}
        {{- range $i, $path := $certificates }}
          {{- $_ := set $dirs (print "certificates-" $i) $path }}
        {{- end }}
        {{- range $name, $path := $dirs }}
        - name: {{ $name }}
          hostPath:
            path: {{ toJson $path }}
            type: DirectoryOrCreate
        {{- end }}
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
        - name: machine # from the sidecar to the node
          emptyDir: {}
        {{- if $usesAPI }}
        - name: token
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
