//go:build e2e

package authors

import (
	"archive/tar"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// shellUser types commands at a node's machine.
type shellUser struct {
	t *testing.T
	*testnet.Node
	dir string
	env []string
}

func userOf(t *testing.T, n *testnet.Node) shellUser {
	dir := t.TempDir()
	return shellUser{t, n, dir, append(os.Environ(), "PATH="+filepath.Dir(fixture.Program(t))+":"+os.Getenv("PATH"), "DOCKCHAIN_HOME="+n.Home(), "XDG_CONFIG_HOME="+dir)}
}

func (u shellUser) try(line string) (out string, code int) {
	cmd := exec.CommandContext(u.t.Context(), "sh", "-c", line)
	cmd.Dir, cmd.Env = u.dir, u.env
	b, _ := cmd.CombinedOutput()
	return string(b), cmd.ProcessState.ExitCode()
}

// types wants an exit code and words.
func (u shellUser) types(line string, code int, words ...string) string {
	u.t.Helper()
	out, got := u.try(line)
	if got != code {
		u.t.Fatalf("%s ends with %d, want %d:\n%s", line, got, code, out)
	}
	fixture.WantWords(u.t, line, out, words...)
	return out
}

// awaits types a line until it ends with a code, and says some words.
func (u shellUser) awaits(line string, code int, words string) {
	u.t.Helper()
	testnet.AwaitNil(u.t, line, func() error {
		if out, got := u.try(line); got != code || !strings.Contains(out, words) {
			return fmt.Errorf("it ends with %d: %s", got, out)
		}
		return nil
	})
}

func (u shellUser) id() string {
	s, err := fixture.APIOf(u.Node).Status(u.t.Context())
	if err != nil {
		u.t.Fatal(err)
	}
	return s.Author
}

// builtAt is an image of some files, "path=bytes", as a builder packs them at some second.
func builtAt(t *testing.T, second int64, img testnet.Image, files ...string) *testnet.Layout {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		name, content, _ := strings.Cut(f, "=")
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content)), ModTime: time.Unix(second, 0)}); err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(w, content)
	}
	w.Close()
	img.Blobs = []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: b.Bytes()}}
	return img.Lay(t)
}

// Bob and carol rebuild alice's image, and dave's policy requires two rebuilds. The same works for an upstream image.
func TestRulesAskForRebuilds(t *testing.T) {
	t.Parallel()
	o := fixture.NewOrigin(t)
	net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
	alice, bob, carol, dave := userOf(t, net.Node(0)), userOf(t, net.Node(1)), userOf(t, net.Node(2)), userOf(t, net.Node(3))
	starts := testnet.Image{Run: ocispec.ImageConfig{Entrypoint: []string{"app"}}}
	app, same := builtAt(t, 1, starts, "app=1", "var/log/dpkg.log=1"), builtAt(t, 2, starts, "var/log/dpkg.log=1", "app=1")
	logs, old := builtAt(t, 3, starts, "app=1", "var/log/dpkg.log=2"), builtAt(t, 4, testnet.Image{}, "app=0", "old\x1b[2J=1", "var/log/dpkg.log=1")
	alice.PublishLayout("app:1.0", old)
	p := alice.PublishLayout("app:1.1", app)
	o.Push(app, "1")
	for _, u := range []shellUser{bob, carol, dave} {
		u.types("dockchain alias add alice "+p.Author, 0)
		u.AwaitSearch("app", p.Digest)
	}
	dave.types(fmt.Sprintf("dockchain trust add alice && dockchain trust add bob %s && dockchain trust add carol %s", bob.id(), carol.id()), 0)
	dave.types("dockchain trust require 1 'alice/*' --of alice", 0)

	for image, repo := range map[string]string{"alice/app:1.1": "alice/app", o.Host + "/org/app:1": o.Host + "/org/app"} {
		manifest := repo + "/manifests/" + image[len(repo)+1:]
		dave.types("dockchain trust require 2 '"+repo+"' --as Rebuilt", 0, "needs 2 signatures of anybody above, as rebuilt")
		dave.types("dockchain diff "+image+" oci:"+same.Dir, 0, "same files: 4 files") // a rule does not keep him from comparing
		bob.types("dockchain endorse "+image+" --comment fine", 0)
		bob.types("dockchain endorse "+image+" --rebuilt oci:"+old.Dir, 12, "nothing was signed", "changed /app")
		bob.types("dockchain endorse "+image+" --rebuilt oci:"+same.Dir, 0, "same files")
		if repo == "alice/app" {
			alice.types("dockchain endorse me/app:1.1 --rebuilt oci:"+app.Dir, 0, "same: the digests are equal")
			dave.awaits("dockchain verify "+image, 12, "Signed as rebuilt by bob, but the rule requires 2 signatures: alice published it, ")
		}
		fixture.WantRegistryResponse(t, dave.Node, manifest, 403, "as rebuilt")
		carol.types("dockchain endorse "+image+" --rebuilt "+logs.Dir+" --comment 'at home'", 0, "same but for logs")
		dave.awaits("dockchain verify "+strings.Replace(image, o.Host, "docker://"+o.Host, 1), 0, "Signed as rebuilt by bob and carol; the rule requires 2 signatures.")
		fixture.PullThrough(t, dave.Node, image)
		dave.types("dockchain ledger prove --signatures "+image+" > proof && dockchain ledger verify proof", 0, "Signed as rebuilt by bob and carol")
	}
	dave.types("dockchain show alice/app:1.1", 0, "same but for logs; at home")

	carol.types("dockchain revoke "+p.Digest+" --reason 'my mistake'", 0)
	dave.awaits("dockchain verify alice/app:1.1", 12, "Signed as rebuilt by bob,")
	fixture.WantRegistryResponse(t, dave.Node, "alice/app/manifests/1.1", 403)
	fixture.WantRegistryResponse(t, dave.Node, o.Host+"/org/app/manifests/1", 403)
	dave.types("dockchain ledger prove --signatures alice/app:1.1 > proof", 0)
	dave.Stop()
	dave.types("dockchain ledger verify proof", 12, "as rebuilt")
	dave.types("dockchain trust unrequire alice/app", 10, "--as rebuilt")
	if out := dave.types("dockchain trust unrequire alice/app --as rebuilt", 0); !strings.Contains(out, "alice/* needs 1") {
		t.Errorf("the rule without a role is gone: %s", out)
	}

	out := bob.types("dockchain diff alice/app:1.0 alice/app:1.1", 12, "different: 2 of 5 files differ, and so do the runtime settings", "changed /app", "removed /old", `starts Entrypoint was not set, is ["app"]`)
	if strings.Contains(out, "\x1b") {
		t.Error("the name of a file reaches the terminal as it is")
	}
	bob.types("dockchain diff "+app.Dir+" oci:"+logs.Dir, 3, "same but for logs: 1 of 4 files", "/var/log/dpkg.log")
	bob.types("dockchain diff alice/app:1.1 alice/app:2", 10, "alice/app:2")
	bob.types("dockchain show alice/app:1.1 -o json", 0, `"before": "alice/app:1.0"`)
}

// Each platform gets its own result, and rebuilding one platform does not vouch for the others.
func TestDiffOfPlatforms(t *testing.T) {
	t.Parallel()
	alice := userOf(t, testnet.New(t, 1).Start().Node(0))
	var many []string
	for i := range 30 {
		many = append(many, fmt.Sprintf("f%02d=1", i))
	}
	of := func(arch string, files ...string) mutate.IndexAddendum {
		l := builtAt(t, 1, testnet.Image{}, files...)
		b, _ := os.ReadFile(l.Path(fixture.LayerOfSize(t, l, int64(1024*(1+len(files))))))
		img, _ := mutate.ConfigFile(mutate.MediaType(empty.Image, types.OCIManifestSchema1), &v1.ConfigFile{OS: "linux", Architecture: arch, RootFS: v1.RootFS{Type: "layers"}})
		img, _ = mutate.AppendLayers(img, static.NewLayer(b, types.OCIUncompressedLayer))
		return mutate.IndexAddendum{Add: img, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}}}
	}
	for tag, all := range map[string][]mutate.IndexAddendum{"1": {of("amd64", "a=1"), of("arm64", "a=1")}, "2": {of("amd64", "a=1"), of("arm64", many...)}, "3": {of("amd64", "a=1")}} {
		if err := remote.WriteIndex(fixture.RepoAt(t, alice.Node, "me/app").Repo.Tag(tag), mutate.AppendManifests(empty.Index, all...)); err != nil {
			t.Fatal(err)
		}
	}
	alice.types("dockchain diff me/app:1 me/app:2", 12, "linux/amd64: same: the digests are equal", "linux/arm64: different: 31 of 31 files", "and 11 more; --all lists them")
	alice.types("dockchain diff me/app:1 me/app:2 --all", 12, "added /f29")
	alice.types("dockchain diff me/app:1 me/app:2 -o json", 12, `"path": "/f29"`)
	alice.types("dockchain diff me/app:1 me/app:2 --platform linux/x86_64", 0, "not compared, of the first image: linux/arm64")
	alice.types("dockchain diff me/app:1 me/app:3 --platform linux/arm64", 10, "not for linux/arm64, but for linux/amd64")
	alice.types("dockchain endorse me/app:1 --rebuilt me/app:3", 12, "linux/arm64 was not rebuilt; nothing was signed")
}

// The source comes from the first provenance that names one. The test documents mimic those of BuildKit and GitHub.
func TestSourcesOfImages(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	alice, bob := userOf(t, net.Node(0)), userOf(t, net.Node(1))
	const commit = "4b220de0a1b2c3d4e5f60718293a4b5c6d7e8f90"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	statement := func(predicate string) []byte {
		return []byte(`{"_type":"https://in-toto.io/Statement/v1","predicateType":"https://slsa.dev/provenance/v1","predicate":` + predicate + `}`)
	}
	holding := func(b []byte, mediaType types.MediaType) v1.Image {
		img, err := mutate.AppendLayers(mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON), static.NewLayer(b, mediaType))
		must(err)
		return img
	}
	says := func(tag string, words ...string) {
		t.Helper()
		bob.awaits("dockchain rebuild "+alice.id()+"/app:"+tag, 0, words[0])
		alice.types("dockchain show me/app:"+tag, 0, words[0])
		bob.types("dockchain rebuild "+alice.id()+"/app:"+tag, 0, words...)
	}
	plain := builtAt(t, 1, testnet.Image{}, "app=1")
	alice.types("dockchain publish oci:"+plain.Dir+" --as me/app:0 --yes", 0)
	alice.types("dockchain rebuild me/app:0", 10, "no source is known from provenance", "--source")
	alice.types("dockchain rebuild me/app:0 --source https://example.org/flag --revision "+commit, 0, "says --source", "'https://example.org/flag.git#"+commit+"'")
	alice.types("dockchain rebuild me/app:0 --source http://example.org/flag --revision "+commit, 2, "not a URL that uses https, ssh or git")

	img, mine := holding(fixture.TarLayer(t, 10, ""), types.OCIUncompressedLayer), fixture.RepoAt(t, alice.Node, "me/app").Repo
	must(remote.Write(mine.Tag("1"), img))
	alice.types("dockchain publish me/app:1 --label org.opencontainers.image.source=https://example.org/label --label org.opencontainers.image.revision="+commit, 0)
	says("1", "https://example.org/label at 4b220de, says a label of the release")

	must(os.WriteFile(alice.dir+"/p.json", []byte(`{"buildDefinition":{"externalParameters":{"source":"https://example.org/log","revision":"`+commit+`"}}}`), 0o600))
	alice.types("dockchain attest me/app:1 --predicate p.json --type https://slsa.dev/provenance/v1", 0)
	says("1", "https://example.org/log at 4b220de, says an attestation in the log of")

	ofGitHub := statement(`{"buildDefinition":{"resolvedDependencies":[{"uri":"git+https://github.com/alice/app@refs/heads/main","digest":{"gitCommit":"` + commit + `"}}]}}`)
	const bundleType = "application/vnd.dev.sigstore.bundle.v0.3+json"
	bundle, err := json.Marshal(map[string]any{"mediaType": bundleType, "dsseEnvelope": map[string]string{"payload": base64.StdEncoding.EncodeToString(ofGitHub)}})
	must(err)
	subject, err := partial.Descriptor(img)
	must(err)
	beside := mutate.Subject(mutate.ConfigMediaType(holding(bundle, bundleType), bundleType), *subject).(v1.Image)
	at, err := beside.Digest()
	must(err)
	must(remote.Write(mine.Digest(at.String()), beside))
	alice.types("dockchain publish me/app:1", 0)
	says("1", "https://github.com/alice/app at 4b220de, says GitHub's attestation beside the image")
	bob.types("dockchain rebuild docker://"+alice.Addresses().Registry+"/me/app:1", 0, "says GitHub's attestation")

	ofBuildKit := statement(`{"buildDefinition":{"externalParameters":{"configSource":{"uri":"https://example.org/app.git#main","digest":{"sha1":"` + commit + `"}},"request":{"args":{"build-arg:V":"2"}}}}}`)
	must(remote.WriteIndex(mine.Tag("2"), mutate.AppendManifests(empty.Index,
		mutate.IndexAddendum{Add: img, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: "s390x"}}},
		mutate.IndexAddendum{Add: holding(ofBuildKit, "application/vnd.in-toto+json"), Descriptor: v1.Descriptor{
			Platform:    &v1.Platform{OS: "unknown", Architecture: "unknown"},
			Annotations: map[string]string{"vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": subject.Digest.String()},
		}})))
	alice.types("dockchain publish me/app:2", 0)
	says("2", "https://example.org/app.git at 4b220de, says BuildKit's provenance in the image", "--platform linux/s390x", "--build-arg V=2")
}
