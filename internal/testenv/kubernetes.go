package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// kubernetesTools maps the tools of the module testnet/kubernetes to their packages.
var kubernetesTools = map[string]string{
	"cri":            "./cri",
	"etcd":           "go.etcd.io/etcd/server/v3",
	"helm":           "helm.sh/helm/v4/cmd/helm",
	"kube-apiserver": "k8s.io/kubernetes/cmd/kube-apiserver",
	"kubectl":        "k8s.io/kubernetes/cmd/kubectl",
	"kubelet":        "k8s.io/kubernetes/cmd/kubelet",
}

// KubernetesTool builds cri, etcd, helm, kube-apiserver, kubectl or kubelet, and returns its temporary path.
// The first build takes minutes. A sandbox discards what it builds, so call this before entering one, too.
func KubernetesTool(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	// Unlike go build, go run caches the linked program. The optimizer would only make the build longer.
	cmd := exec.CommandContext(t.Context(), "go", "run", "-trimpath", "-gcflags=all=-N -l -dwarf=false",
		"-exec", "cp", kubernetesTools[name], path)
	cmd.Dir, cmd.Env = ModulePath("testnet/kubernetes"), append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", name, err, out)
	}
	return path
}
