//go:build linux

package cluster

import (
	"crypto/tls"
	"crypto/x509"
	_ "embed"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/netip"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

const (
	// The API server has the first address of the Services' range, so that pods reach it without kube-proxy.
	serviceRange = "10.77.0.128/25"
	serverAddr   = "10.77.0.129"
	serverURL    = "https://" + serverAddr

	serverCA       = "/run/apiserver/apiserver.crt"
	accountsKey    = "/run/accounts.key"
	kubeconfigFile = "/root/.kube/config"
	adminToken     = "admin"
	maxKubelets    = 9
)

//go:embed admission.yaml
var admissionConfig string

// Kubernetes is a Cluster with etcd, the API server, the default controllers, the scheduler and kubelets. It enforces
// RBAC and Pod Security. Only headless Services work, and a pod cannot reach the pod network of another machine.
type Kubernetes struct {
	*Cluster
	// Control runs the control plane, and no containerd. It has an administrator's helm, kubectl and go. Its commands
	// start in a copy of the module's source.
	Control *Machine

	ca     []byte
	client http.Client
}

// NewKubernetes starts a control plane in c, whose programs must include those of [BuildKubernetes].
func NewKubernetes(c *Cluster) *Kubernetes {
	c.t.Helper()
	config, err := sandbox.Sid.WithGo()
	check(c.t, err)
	// The programs are not optimized. Fewer garbage collections make up for some of that.
	config.Env = append(config.Env, "GOGC=400", "CGO_ENABLED=0", "SOURCE_DATE_EPOCH=0")
	h := startSandbox(c.t, "control", c.programs, config)
	k := &Kubernetes{Cluster: c, Control: &Machine{host: h, Addr: netip.MustParseAddr(serverAddr)}}
	c.connect(h, k.Control.Addr)
	h.script(`[ ! -f .git ] || rm .git`) // a worktree's repository is outside the sandbox
	k.link(h, "etcd", "helm", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl")

	k.startAPIServer()
	k.writeKubeconfig(h, adminToken)
	h.StartDaemon("kube-scheduler", "--kubeconfig="+kubeconfigFile, "--leader-elect=false", "--secure-port=0")
	h.StartDaemon("kube-controller-manager", "--kubeconfig="+kubeconfigFile, "--leader-elect=false", "--secure-port=0",
		"--root-ca-file="+serverCA, "--service-account-private-key-file="+accountsKey)
	h.Await("the controllers", func() bool {
		return k.Get("/api/v1/namespaces/default/serviceaccounts/default", nil) == nil
	})
	c.ClusterDNS.setFallback(k.lookUpService)
	return k
}

// link installs programs of Kubernetes on a host.
func (k *Kubernetes) link(h *host, names ...string) {
	k.t.Helper()
	for _, name := range names {
		check(k.t, h.root.Symlink(filepath.Join(k.programs, "kube"), "usr/local/bin/"+name))
	}
}

func (k *Kubernetes) startAPIServer() {
	k.t.Helper()
	h := k.Control
	tokens := adminToken + ",admin,admin,system:masters\n"
	for i := range maxKubelets {
		tokens += fmt.Sprintf("m%d,system:node:m%[1]d,m%[1]d,system:nodes\n", i+1) // the token is the machine's name
	}
	h.WriteFile("/run/tokens.csv", tokens)
	h.WriteFile("/run/admission.yaml", admissionConfig)
	h.Run("openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1", "-out", accountsKey)
	h.StartDaemon("etcd", "--data-dir=/run/etcd", "--log-level=error")
	h.StartDaemon("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir="+filepath.Dir(serverCA),
		"--advertise-address="+serverAddr, "--secure-port=443", "--service-cluster-ip-range="+serviceRange,
		"--service-account-issuer="+serverURL,
		"--service-account-key-file="+accountsKey, "--service-account-signing-key-file="+accountsKey,
		"--token-auth-file=/run/tokens.csv", "--authorization-mode=Node,RBAC",
		"--allow-privileged", // as with kubeadm; Pod Security still applies
		"--enable-admission-plugins=NodeRestriction", "--admission-control-config-file=/run/admission.yaml",
		"--feature-gates=MutatingAdmissionPolicy=true", "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
		"--kubelet-preferred-address-types=InternalIP", "--enable-priority-and-fairness=false")
	h.Await("the API server's port", func() bool { return h.Run("ss", "-Hlnt", "sport", "443") != "" })

	k.ca = []byte(h.ReadFile(serverCA))
	transport := h.Transport(serverAddr + ":443")
	transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(k.ca)
	k.t.Cleanup(transport.CloseIdleConnections)
	k.client = http.Client{Transport: transport, Timeout: timeout}
	h.Await("the API server", func() bool { return k.Get("/readyz", nil) == nil })
}

func (k *Kubernetes) writeKubeconfig(h *host, token string) {
	k.t.Helper()
	h.WriteFile(kubeconfigFile, fmt.Sprintf(`current-context: lab
contexts: [{name: lab, context: {cluster: lab, user: lab}}]
clusters: [{name: lab, cluster: {server: %q, certificate-authority-data: %q}}]
users: [{name: lab, user: {token: %q}}]
`, serverURL, base64.StdEncoding.EncodeToString(k.ca), token))
}
