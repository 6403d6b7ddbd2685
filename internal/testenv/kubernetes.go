package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// kubernetesTools maps the tools of the module testnet/kubernetes to their arguments for go run.
var kubernetesTools = map[string][]string{
	"cri":  {"./cri"},
	"helm": {"helm.sh/helm/v4/cmd/helm"},
	"kube": {"-ldflags=-X k8s.io/component-base/version.gitVersion=v1.34.2", "./kube"}, // the version in go.mod
}

// KubernetesTool builds cri, helm, or kube with all programs of a cluster, and returns its temporary path.
// The first build takes minutes. A sandbox discards what it builds, so call this before entering one, too.
func KubernetesTool(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	// Unlike go build, go run caches the linked program. The optimizer would only make the build longer.
	run := []string{"run", "-trimpath", "-gcflags=all=-N -l -dwarf=false", "-exec", "cp"}
	cmd := exec.CommandContext(t.Context(), "go", slices.Concat(run, kubernetesTools[name], []string{path})...)
	cmd.Dir, cmd.Env = ModulePath("testnet/kubernetes"), append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", name, err, out)
	}
	return path
}
