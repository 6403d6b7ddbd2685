//go:build e2e

package clients

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// front is a node as clients know it: localhost and a port.
func front(t *testing.T) (*testnet.Node, string) {
	t.Helper()
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Mirror = "127.0.0.1:0" }).Start().Node(0)
	return n, fixture.Localhost(t, n.Addresses().Registry)
}

// digestAt is the digest that a registry tells of a tag.
func digestAt(t *testing.T, addr, name, tag string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodHead, "http://"+addr+"/v2/"+name+"/manifests/"+tag, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header["Accept"] = []string{ocispec.MediaTypeImageManifest, ocispec.MediaTypeImageIndex, "application/vnd.docker.distribution.manifest.v2+json"}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, res.Body); err != nil {
		t.Fatal(err)
	}
	_ = res.Body.Close()
	if res.StatusCode != http.StatusOK {
		t.Fatalf("HEAD of %s:%s: %s", name, tag, res.Status)
	}
	return res.Header.Get("Docker-Content-Digest")
}

func TestSkopeo(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	skopeo := tool.New(t, "skopeo", "--insecure-policy")
	_, addr := front(t)
	l := fixture.UnpackableImage(t)
	for _, name := range []string{"me/app", "team/app", "app"} {
		ref := addr + "/" + name + ":1"
		skopeo.Must("copy", "--preserve-digests", "--dest-tls-verify=false", "oci:"+l.Dir, "docker://"+ref)
		if got := digestAt(t, addr, name, "1"); got != l.Root.Digest.String() {
			t.Errorf("%s is %s, want %s", ref, got, l.Root.Digest)
		}
		back := filepath.Join(t.TempDir(), "back")
		skopeo.Must("copy", "--preserve-digests", "--src-tls-verify=false", "docker://"+ref, "oci:"+back+":x")
		testnet.SameLayout(t, l, back)
	}
	skopeo.Must("copy", "--dest-tls-verify=false", "--src-tls-verify=false", "docker://"+addr+"/me/app:1", "docker://"+addr+"/me/copy:2")
	if out := skopeo.Must("list-tags", "--tls-verify=false", "docker://"+addr+"/me/copy"); !strings.Contains(out, `"2"`) {
		t.Errorf("tags: %s", out)
	}
	dir := t.TempDir()
	skopeo.Must("sync", "--src-tls-verify=false", "--src", "docker", "--dest", "dir", addr+"/me/app", dir)
	if got, err := os.ReadFile(filepath.Join(dir, "app:1", "manifest.json")); err != nil || !bytes.Contains(got, []byte(`"layers"`)) {
		t.Errorf("synced %s, %v", got, err)
	}
	skopeo.Must("sync", "--dest-tls-verify=false", "--src", "dir", "--dest", "docker", dir, addr+"/synced")
	if got := digestAt(t, addr, "synced/app", "1"); got != l.Root.Digest.String() {
		t.Errorf("synced is %s, want %s", got, l.Root.Digest)
	}
	skopeo.Must("delete", "--tls-verify=false", "docker://"+addr+"/me/copy:2")
	if out, err := skopeo.Try("inspect", "--raw", "--tls-verify=false", "docker://"+addr+"/me/copy:2"); err == nil {
		t.Errorf("deleted, and still there: %s", out)
	}
}

func TestBuildah(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	dir := t.TempDir()
	buildah := tool.New(t, "buildah", "--storage-driver", "vfs", "--root", filepath.Join(dir, "root"), "--runroot", filepath.Join(dir, "run"))
	policy := filepath.Join(dir, "policy.json")
	if err := os.WriteFile(policy, []byte(`{"default":[{"type":"insecureAcceptAnything"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	n, addr := front(t)
	l := fixture.UnpackableImage(t)
	n.PublishLayout("app:1", l)
	id := strings.TrimSpace(buildah.Must("pull", "--quiet", "--signature-policy", policy, "--tls-verify=false", "docker://"+addr+"/me/app:1"))
	buildah.Must("push", "--signature-policy", policy, "--tls-verify=false", id, "docker://"+addr+"/team/app:2")
	if out := buildah.Must("pull", "--quiet", "--signature-policy", policy, "--tls-verify=false", "docker://"+addr+"/team/app:2"); out == "" {
		t.Error("nothing was pulled")
	}
	if got := digestAt(t, addr, "team/app", "2"); !strings.HasPrefix(got, "sha256:") {
		t.Errorf("team/app:2 is %q", got)
	}
}

func TestCrane(t *testing.T) {
	t.Parallel()
	crane := tool.Build(t, "crane", "github.com/google/go-containerregistry/cmd/crane")
	_, addr := front(t)
	l := fixture.UnpackableImage(t)
	crane.Must("push", l.Dir, addr+"/me/app:1")
	if got := strings.TrimSpace(crane.Must("digest", addr+"/me/app:1")); got != l.Root.Digest.String() {
		t.Errorf("digest %s, want %s", got, l.Root.Digest)
	}
	crane.Must("copy", addr+"/me/app:1", addr+"/other/app:2") // mounts the layers
	crane.Must("tag", addr+"/other/app:2", "latest")
	if got := strings.Fields(crane.Must("ls", addr+"/other/app")); strings.Join(got, " ") != "2 latest" {
		t.Errorf("tags %q", got)
	}
	if got := crane.Must("catalog", addr); !strings.Contains(got, "me/app") || !strings.Contains(got, "other/app") {
		t.Errorf("catalogue %q", got)
	}
	back := filepath.Join(t.TempDir(), "back")
	crane.Must("pull", "--format=oci", addr+"/me/app@"+l.Root.Digest.String(), back)
	testnet.SameLayout(t, l, back)
	crane.Must("delete", addr+"/other/app@"+l.Root.Digest.String())
	if out, err := crane.Try("manifest", addr+"/other/app:latest"); err == nil {
		t.Errorf("deleted, and still there: %s", out)
	}
}

func TestOras(t *testing.T) {
	t.Parallel()
	oras := tool.Build(t, "oras", "oras.land/oras/cmd/oras")
	_, addr := front(t)
	l := fixture.UnpackableImage(t)
	app := addr + "/me/app:1"
	oras.Must("cp", "--from-oci-layout", "--to-plain-http", l.Dir+"@"+l.Root.Digest.String(), app)
	dir := t.TempDir()
	oras.Env = []string{"HOME=" + dir}
	sbom := filepath.Join(dir, "sbom.json")
	if err := os.WriteFile(sbom, []byte(`{"bomFormat":"CycloneDX"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	oras.Must("attach", "--plain-http", "--disable-path-validation", "--artifact-type", "application/vnd.cyclonedx+json", app, sbom)
	found := oras.Must("discover", "--plain-http", "--format", "json", app)
	if !strings.Contains(found, "application/vnd.cyclonedx+json") {
		t.Errorf("discovered %s", found)
	}
	if found := oras.Must("discover", "--plain-http", "--format", "json", "--artifact-type", "application/x-none", app); strings.Contains(found, "cyclonedx") {
		t.Errorf("a filter lets through %s", found)
	}
	oras.Must("push", "--plain-http", "--disable-path-validation", addr+"/team/text:1", sbom+":application/json")
	oras.Must("pull", "--plain-http", "-o", filepath.Join(dir, "out"), "--allow-path-traversal", addr+"/team/text:1")
	oras.Must("cp", "-r", "--from-plain-http", "--to-plain-http", app, addr+"/team/copy:1") // with what is attached
	if found := oras.Must("discover", "--plain-http", "--format", "json", addr+"/team/copy:1"); !strings.Contains(found, "cyclonedx") {
		t.Errorf("copied without what is attached: %s", found)
	}
}
