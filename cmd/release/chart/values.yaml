# docs/clusters.md explains these values.

# For umbrella charts: false installs nothing. `global` is accepted, and has no effect.
enabled: true

# Required: the dockchain image, such as registry.example/dockchain:1.
image: ""
# Logins for that image, such as [{name: registry}].
imagePullSecrets: []

# Disk space for images on each machine. The cache also leaves 16.5% of the disk free: settings.storage.keep_free.
quota: 20GB

# Presets `paths`: containerd, k3s, rke2, k0s, microk8s or talos.
distribution: containerd
# Folders of the machine. Empty ones come from the distribution.
paths:
  data: /var/lib/dockchain
  config: "" # containerd's configuration
  hosts: "" # its config_path
  content: "" # its content store
  socket: "" # its socket file
  mounts: /var/lib/dockchain-mounts # layers and containers of pods that start early
  certificates: [] # further folders with CAs or client certificates that a hosts.toml names

# Ports of the machine. The first two listen on 127.0.0.1, and the last only with serviceMonitor.
ports:
  registry: 5000
  api: 4780
  peers: 4747
  metrics: 4781

# Registries that containerd asks without the node, such as [registry.example:5000].
except: []

# Lets the node use the logins in containerd's own configuration, where k3s, rke2 and Talos put them. Every pod with
# hostNetwork that runs as root can then pull all images that these logins open.
machineLogins: false

# Private repositories, such as ["registry.example/team/*"], whose cached images need no login while their registry is
# down. Every pod of every namespace can then pull them.
openInOutage: []

# A Secret with the site's secret under the key "secret". Without one, a Job creates it.
existingSecret: ""
# An invitation to a private network, which takes the place of the site's secret.
invitation: ""
# Or a Secret with the invitation under the key "secret".
existingInvitation: ""

# Makes the node containerd's only source, so that the rules below bind it.
strict: false
# You pull each new `image` on all machines beforehand, so strict machines need not reach its registry in an update.
prepulled: false
trust:
  # Public keys or author ids by person, such as {alice: [KEY]}.
  keys: {}
  # Required signatures, such as [{images: "quay.io/org/*", signatures: 1, of: [alice]}].
  rules: []

# Starts pods before their images have arrived, in namespaces with the label dockchain/early=true.
# Until a layer is complete, any member of your site can put its own code into your containers.
early:
  enabled: false
  # Starts no pod before its image is verified, and so trusts no member. Layers are still mounted instead of unpacked.
  verifiedOnly: false
  # Lets a privileged pod configure and RESTART containerd, one machine at a time. Otherwise add files/early.toml.
  configureContainerd: false
  nodeSelector: {} # labels of the machines that start pods early, unless all do
  resources: # of the snapshotter
    requests: {cpu: 100m, memory: 64Mi}
    limits: {memory: 512Mi}

proxy:
  url: "" # such as http://proxy.example:3128; it is stored in a Secret
  noProxy: [] # hosts, domains and ranges

# Other keys of the node's config.toml, such as {log_level: debug, upstream: {per_host: 12}}.
settings: {}

# Prefers members with the same label topology.kubernetes.io/zone.
zones: false
# How many machines keep each image that the cluster used in the last week. 0 makes no copies.
copies: 0
# The key of a taint that the pod removes from its machine once containerd uses the node.
startupTaint: ""

# GOMEMLIMIT is 80% of each memory limit. `resources` are those of the node and its init containers.
resources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 512Mi}
sidecarResources:
  requests: {cpu: 10m, memory: 16Mi}
  limits: {memory: 64Mi}

priorityClassName: system-node-critical
nodeSelector:
  kubernetes.io/os: linux
tolerations:
  - operator: Exists # all machines pull images
affinity: {}
podLabels: {}
podAnnotations: {}
updateStrategy: {} # by default, a tenth of the pods is replaced at a time; maxSurge is not possible
# For the container `node`.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podSecurityContext:
  seccompProfile: {type: RuntimeDefault}
# Labels a new namespace so that Pod Security admits the pods. It needs Helm 4 with server-side apply.
# Unset, it counts as true, but helm template asks you to choose for a namespace other than "dockchain".
# labelNamespace: true

# The first two need the Prometheus Operator. The labels are those that your Prometheus and Grafana select.
serviceMonitor:
  enabled: false
  labels: {}
alerts:
  enabled: false
  labels: {}
dashboard:
  enabled: false
  labels: {grafana_dashboard: "1"}
