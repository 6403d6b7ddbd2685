# Where each distribution's containerd keeps its files. The keys are those of `paths` in values.yaml.
containerd:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd
  hosts: /etc/containerd/certs.d
  content: /var/lib/containerd/io.containerd.content.v1.content
  certificates: [/etc/ssl/certs, /etc/pki/ca-trust/extracted/pem, /etc/docker/certs.d]
k3s:
  socket: /run/k3s/containerd/containerd.sock
  config: /var/lib/rancher/k3s/agent/etc/containerd
  hosts: /var/lib/rancher/k3s/agent/etc/containerd/certs.d
  content: /var/lib/rancher/k3s/agent/containerd/io.containerd.content.v1.content
  certificates: [/etc/ssl/certs, /etc/pki/ca-trust/extracted/pem]
rke2:
  socket: /run/k3s/containerd/containerd.sock
  config: /var/lib/rancher/rke2/agent/etc/containerd
  hosts: /var/lib/rancher/rke2/agent/etc/containerd/certs.d
  content: /var/lib/rancher/rke2/agent/containerd/io.containerd.content.v1.content
  certificates: [/etc/ssl/certs, /etc/pki/ca-trust/extracted/pem]
k0s:
  socket: /run/k0s/containerd.sock
  config: /etc/k0s
  hosts: /etc/k0s/containerd.d/certs.d
  content: /var/lib/k0s/containerd/io.containerd.content.v1.content
  certificates: [/etc/ssl/certs, /etc/pki/ca-trust/extracted/pem]
microk8s:
  socket: /var/snap/microk8s/common/run/containerd.sock
  config: /var/snap/microk8s/current/args
  hosts: /var/snap/microk8s/current/args/certs.d
  content: /var/snap/microk8s/common/var/lib/containerd/io.containerd.content.v1.content
  certificates: [/etc/ssl/certs, /etc/pki/ca-trust/extracted/pem]
talos:
  socket: /run/containerd/containerd.sock
  config: /etc/cri
  hosts: /etc/cri/conf.d/hosts
  content: /var/lib/containerd/io.containerd.content.v1.content
  certificates: [/etc/ssl/certs]
