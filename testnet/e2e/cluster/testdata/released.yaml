# A node of dockchain on each machine of a cluster, and containerd set up to ask it first.
# docs/clusters.md tells how to use it.
apiVersion: v1
kind: Namespace
metadata:
  name: dockchain
  labels:
    pod-security.kubernetes.io/enforce: privileged # the host's network and folders
---
# The name by which the nodes find each other.
apiVersion: v1
kind: Service
metadata:
  name: peers
  namespace: dockchain
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: dockchain
  ports:
    - name: peers
      port: 4747
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: config
  namespace: dockchain
data:
  config.toml: |
    site = "cluster"
    site_secret = "/site/secret"
    bootstrap = ["peers:4747"]

    # Nothing is looked for or announced outside of the cluster.
    mdns = false
    find_peers = false
    port_mapping = false
    mainline_dht = false
    bittorrent = ""

    [storage]
    quota = "20GB" # of each machine
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: dockchain
  namespace: dockchain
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
    spec:
      hostNetwork: true # containerd asks 127.0.0.1
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables would begin with DOCKCHAIN_
      terminationGracePeriodSeconds: 30
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists # all machines pull images
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        # Folders of the machine are made for root alone.
        - name: data
          image: localhost/dockchain:latest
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
      containers:
        - name: node
          image: localhost/dockchain:latest
          args: [run]
          env:
            - name: DOCKCHAIN_CONFIG
              value: /config/config.toml
          resources:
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
          # A start may take long where a crash left much to look through.
          startupProbe:
            httpGet:
              host: 127.0.0.1
              port: 5000
              path: /v2/
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          # No pull waits for a node that hangs, so there is time to be sure.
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
        # containerd waits for a mirror that hangs. So it is told of the node only while
        # that answers.
        - name: containerd
          image: localhost/dockchain:latest
          args: [setup, containerd, --watch, --root, /host]
          env:
            - name: HOME
              value: / # the image's HOME is /data, which only the node's user may enter
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            runAsUser: 0 # whose the files are
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: containerd
              mountPath: /host/etc/containerd
              readOnly: true
            - name: certs
              mountPath: /host/etc/containerd/certs.d
            - name: record
              mountPath: /host/etc/dockchain
      volumes:
        - name: data
          hostPath:
            path: /var/lib/dockchain
            type: DirectoryOrCreate
        - name: config
          configMap:
            name: config
        - name: site
          secret:
            secretName: site
        - name: tmp
          emptyDir: {}
        - name: containerd
          hostPath:
            path: /etc/containerd
            type: DirectoryOrCreate
        - name: certs
          hostPath:
            path: /etc/containerd/certs.d
            type: DirectoryOrCreate
        - name: record
          emptyDir: {}
