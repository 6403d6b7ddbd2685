# Generated from cmd/release/chart: go test -tags e2e ./testnet/e2e/chart -run TestManifest -update
# docs/clusters.md explains how to use it.
---
# Source: dockchain/templates/namespace.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: "dockchain"
  labels:
    app.kubernetes.io/name: dockchain
    app.kubernetes.io/instance: "dockchain"
    app.kubernetes.io/managed-by: Helm
    pod-security.kubernetes.io/enforce: privileged # the machine's network and folders
    pod-security.kubernetes.io/warn: privileged
  annotations:
    helm.sh/resource-policy: keep # it may contain your own Secrets
---
# Source: dockchain/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: config
  namespace: "dockchain"
  labels:
    app.kubernetes.io/name: dockchain
    app.kubernetes.io/instance: "dockchain"
    app.kubernetes.io/managed-by: Helm
data:
  config.toml: |
    api = "127.0.0.1:4780"
    bittorrent = ""
    bootstrap = ["peers:4747"]
    find_peers = false
    mainline_dht = false
    mdns = false
    peer = ["/ip4/0.0.0.0/tcp/4747", "/ip4/0.0.0.0/udp/4747/quic-v1", "/ip6/::/tcp/4747", "/ip6/::/udp/4747/quic-v1"]
    port_mapping = false
    registry = "127.0.0.1:5000"
    registry_ca = "/run/node/ca.crt"
    site = "cluster"
    site_secret = "/site/secret"

    [storage]
      containerd_content = "/containerd/content"
      keep_free = "16.5%"
      quota = "20GB"

    [upstream]
      machine_dir = "/run/machine"
---
# Source: dockchain/templates/service.yaml
# The name by which the nodes find each other.
apiVersion: v1
kind: Service
metadata:
  name: peers
  namespace: "dockchain"
  labels:
    app.kubernetes.io/name: dockchain
    app.kubernetes.io/instance: "dockchain"
    app.kubernetes.io/managed-by: Helm
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: dockchain
  ports:
    - name: peers
      port: 4747
---
# Source: dockchain/templates/daemonset.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: dockchain
  namespace: "dockchain"
  labels:
    app.kubernetes.io/name: dockchain
    app.kubernetes.io/instance: "dockchain"
    app.kubernetes.io/managed-by: Helm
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
        app.kubernetes.io/instance: dockchain
        app.kubernetes.io/name: dockchain
      annotations: {"checksum/settings":"5cb14096","kubectl.kubernetes.io/default-container":"node"}
    spec:
      hostNetwork: true # containerd asks 127.0.0.1
      dnsPolicy: ClusterFirstWithHostNet
      serviceAccountName: default
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables would begin with DOCKCHAIN_
      nodeSelector:
        kubernetes.io/os: linux
      priorityClassName: system-node-critical
      tolerations:
        - operator: Exists
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        # The kubelet creates the data directory for root. This gives it to the node's user.
        - name: data
          image: localhost/dockchain:latest
          imagePullPolicy: IfNotPresent
          args: [setup, data, /data]
          env:
            - name: HOME
              value: / # the image's HOME is /data, which only the node's user may enter
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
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
      containers:
        # containerd waits for a mirror that hangs. This sidecar lists the node only while it answers.
        # It starts first, because the node needs the machine's mirrors for its first pull.
        - name: containerd
          image: localhost/dockchain:latest
          imagePullPolicy: IfNotPresent
          command: [/dockchain-sidecar]
          workingDir: /
          resources:
            limits:
              memory: 64Mi
            requests:
              cpu: 10m
              memory: 16Mi
          securityContext:
            runAsUser: 0 # the owner of containerd's files
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args:
            - --root=/host
            - --locks=/run/locks
            - "--config-dir=/etc/containerd"
            - "--hosts-dir=/etc/containerd/certs.d"
            - --registry=127.0.0.1:5000
            - "--socket=/containerd/run/containerd.sock"
            - --ca=/run/node/ca.crt
            - --export=/run/machine
          env:
            - name: GOMEMLIMIT
              value: "51MiB"
          volumeMounts:
            - name: containerd
              mountPath: "/host/etc/containerd"
              readOnly: true
            - name: certs
              mountPath: "/host/etc/containerd/certs.d"
            - name: locks
              mountPath: /run/locks
            - name: certificates-0
              mountPath: "/host/etc/ssl/certs"
              readOnly: true
            - name: certificates-1
              mountPath: "/host/etc/pki/ca-trust/extracted/pem"
              readOnly: true
            - name: certificates-2
              mountPath: "/host/etc/docker/certs.d"
              readOnly: true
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
          image: localhost/dockchain:latest
          imagePullPolicy: IfNotPresent
          args: [run]
          env:
            - name: DOCKCHAIN_CONFIG
              value: /config/config.toml
            - name: GOGC
              value: "25" # most of the heap is a database buffer that is reserved, but hardly used
            - name: GOMEMLIMIT
              value: "409MiB"
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            runAsUser: 65534
            runAsGroup: 65534
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # After a crash, the node may need minutes to check its files.
          startupProbe:
            httpGet:
              host: 127.0.0.1
              port: 5000
              path: /v2/
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          readinessProbe:
            httpGet:
              host: 127.0.0.1
              port: 5000
              path: /v2/
            periodSeconds: 5
            timeoutSeconds: 5
          # New pulls bypass a node that hangs, so there is time to be sure.
          livenessProbe:
            httpGet:
              host: 127.0.0.1
              port: 5000
              path: /v2/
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
      volumes:
        - hostPath:
            path: /etc/ssl/certs
            type: DirectoryOrCreate
          name: certificates-0
        - hostPath:
            path: /etc/pki/ca-trust/extracted/pem
            type: DirectoryOrCreate
          name: certificates-1
        - hostPath:
            path: /etc/docker/certs.d
            type: DirectoryOrCreate
          name: certificates-2
        - hostPath:
            path: /etc/containerd/certs.d
            type: DirectoryOrCreate
          name: certs
        - hostPath:
            path: /etc/containerd
            type: DirectoryOrCreate
          name: containerd
        - hostPath:
            path: /run/dockchain-pods
            type: DirectoryOrCreate
          name: locks
        - hostPath:
            path: /var/lib/containerd/io.containerd.content.v1.content
            type: DirectoryOrCreate
          name: content
        - hostPath:
            path: /var/lib/dockchain
            type: DirectoryOrCreate
          name: data
        - hostPath:
            path: /run/containerd
            type: DirectoryOrCreate
          name: socket
        - name: resolver
          hostPath:
            path: /etc/resolv.conf
            type: File
        - name: config
          configMap:
            name: config
        - name: site
          secret:
            secretName: site
        - name: tmp
          emptyDir: {}
        - name: node # from the node to the sidecar
          emptyDir: {}
        - name: machine # from the sidecar to the node, also when the disk is full
          emptyDir: {medium: Memory}
