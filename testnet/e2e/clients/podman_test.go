//go:build e2e

package clients

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// TestPodman has podman pull what the node published, push it under other names, and
// pull that again, into storage of its own.
func TestPodman(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	dir := t.TempDir()
	podman := tool.New(t, "podman", "--storage-driver", "vfs", "--root", filepath.Join(dir, "root"), "--runroot", filepath.Join(dir, "run"),
		"--tmpdir", filepath.Join(dir, "tmp"), "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	policy := filepath.Join(dir, "policy.json")
	if err := os.WriteFile(policy, []byte(`{"default":[{"type":"insecureAcceptAnything"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	n, addr := front(t)
	l := fixture.UnpackableImage(t)
	n.PublishLayout("app:1", l)
	pull := func(ref string) tool.PodmanImage {
		t.Helper()
		podman.Must("pull", "--quiet", "--signature-policy", policy, "--tls-verify=false", ref)
		return tool.InspectPodmanImage(t, podman, ref)
	}
	pulled := pull(addr + "/me/app:1")
	if want := addr + "/me/app@" + l.Root.Digest.String(); !slices.Contains(pulled.RepoDigests, want) {
		t.Errorf("it pulled %q, want %s", pulled.RepoDigests, want)
	}

	other := addr + "/team/app:2"
	podman.Must("tag", addr+"/me/app:1", other)
	pushed := filepath.Join(dir, "pushed")
	podman.Must("push", "--quiet", "--signature-policy", policy, "--tls-verify=false", "--digestfile", pushed, other)
	want, err := os.ReadFile(pushed)
	if err != nil {
		t.Fatal(err)
	}
	if got := digestAt(t, addr, "team/app", "2"); got != string(want) {
		t.Errorf("team/app:2 is %s, podman pushed %s", got, want)
	}
	podman.Must("rmi", "--force", pulled.ID)
	if out, err := podman.Try("image", "inspect", other); err == nil {
		t.Fatalf("removed, and still there: %s", out)
	}
	if again := pull(other); again.ID != pulled.ID || !slices.Equal(again.RootFS.Layers, pulled.RootFS.Layers) {
		t.Errorf("it pulled %+v of what it pushed, want %+v", again, pulled)
	}
	if found := podman.Must("search", "--tls-verify=false", addr+"/app"); !strings.Contains(found, "app") {
		t.Errorf("it found %q", found)
	}
}
