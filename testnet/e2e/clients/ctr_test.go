//go:build e2e

package clients

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// TestCtr pulls with the hosts.toml that setup writes for containerd, and for Docker with the containerd image store.
// It covers a local name and an upstream name, which containerd passes in ?ns=.
func TestCtr(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	ctr := tool.StartContainerd(t, nil)
	skopeo := tool.New(t, "skopeo", "--insecure-policy")
	n, addr := front(t)
	l := fixture.UnpackableImage(t)
	n.PublishLayout("app:1", l)
	upstream := fixture.NewOrigin(t)
	other := fixture.UnpackableImage(t)
	skopeo.Must("copy", "--preserve-digests", "--dest-tls-verify=false", "oci:"+other.Dir, "docker://"+upstream.Host+"/org/app:1")
	root := t.TempDir()
	daemon := filepath.Join(root, "etc", "docker", "daemon.json")
	if err := errors.Join(os.MkdirAll(filepath.Dir(daemon), 0o755), os.WriteFile(daemon, []byte(`{"features": {"containerd-snapshotter": true}}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	hosts := filepath.Join(root, "etc", "containerd", "certs.d")
	for name, dir := range map[string]string{"docker": filepath.Join(root, "etc", "docker", "certs.d"), "containerd": hosts} {
		for _, strict := range []bool{true, false} {
			p, err := setup.For(name, setup.Options{Root: root, Registry: n.Addresses().Registry, Mirror: n.Addresses().Mirror, Hosts: []string{upstream.Host}, Strict: strict})
			if err != nil {
				t.Fatal(err)
			}
			if err := p.Apply(); err != nil {
				t.Fatal(err)
			}
			for image, want := range map[string]string{addr + "/me/app:1": l.Root.Digest.String(), upstream.Host + "/org/app:1": other.Root.Digest.String()} {
				ctr.Must("images", "pull", "--hosts-dir", dir, image)
				if out := ctr.Must("images", "ls", "name=="+image); !strings.Contains(out, want) {
					t.Errorf("%s: %s is %s, want %s", name, image, out, want)
				}
			}
			ctr.Must("images", "push", "--hosts-dir", dir, upstream.Host+"/org/pushed:"+name, upstream.Host+"/org/app:1")
			ctr.Must("images", "rm", "--sync", addr+"/me/app:1", upstream.Host+"/org/app:1")
		}
	}
	// It was the node that asked, for the clients of the upstream saw nothing else.
	if got := digestAt(t, addr, upstream.Host+"/org/app", "1"); got != other.Root.Digest.String() {
		t.Errorf("the node has %s", got)
	}
	upstream.Server.Close()
	ctr.Must("images", "pull", "--hosts-dir", hosts, upstream.Host+"/org/app@"+other.Root.Digest.String())
}

// With the files that setup writes for podman, skopeo uses plain HTTP for localhost and tries it first for upstream
// images.
func TestPodmanConfiguration(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	skopeo := tool.New(t, "skopeo", "--insecure-policy")
	n, addr := front(t)
	l := fixture.UnpackableImage(t)
	n.PublishLayout("app:1", l)
	p, err := setup.For("podman", setup.Options{Root: t.TempDir(), Registry: n.Addresses().Registry, Mirror: n.Addresses().Mirror, Hosts: []string{"registry.invalid", "127.0.0.1:1"}})
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Notes) != 1 || !strings.Contains(p.Notes[0], "127.0.0.1:1") {
		t.Errorf("notes %q", p.Notes)
	}
	if err := p.Apply(); err != nil {
		t.Fatal(err)
	}
	// A user's files have the same names as the system's, and take their place.
	home := t.TempDir()
	conf := filepath.Join(home, ".config", "containers")
	if err := os.CopyFS(filepath.Join(conf, "registries.conf.d"), os.DirFS(filepath.Dir(p.Files[0].Path))); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(conf, "registries.conf"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	skopeo.Env = []string{"HOME=" + home, "XDG_CONFIG_HOME="}
	back := filepath.Join(t.TempDir(), "back")
	skopeo.Must("copy", "--preserve-digests", "docker://"+addr+"/me/app:1", "oci:"+back+":x")
	testnet.SameLayout(t, l, back)
	// Nobody has that one; what was asked is told.
	out, err := skopeo.Try("inspect", "docker://registry.invalid/org/app:1")
	if err == nil || !strings.Contains(out, addr+"/registry.invalid/org/app:1") {
		t.Errorf("asked elsewhere: %v: %s", err, out)
	}
}
