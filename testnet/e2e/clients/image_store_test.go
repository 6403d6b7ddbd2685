//go:build e2e

package clients

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/transport/engine"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	nativePlatform  = "linux/" + runtime.GOARCH
	foreignPlatform = "linux/s390x"
)

// storeLab has Docker, a node and a registry, for tests of what Docker's image store holds.
type storeLab struct {
	t                 *testing.T
	origin            *fixture.Origin
	docker, dockchain tool.Client
}

func newStoreLab(t *testing.T) storeLab {
	t.Helper()
	program, home := fixture.Program(t), testnet.Home(t)
	l := storeLab{t, fixture.NewOrigin(t), tool.Docker(t), tool.New(t, program, "--home", home)}
	testnet.Run(t, program, home)
	return l
}

// put uploads content, as JSON unless it is a []byte.
func (l storeLab) put(mediaType string, content any, tags ...string) ocispec.Descriptor {
	b, ok := content.([]byte)
	if !ok {
		b, _ = json.Marshal(content)
	}
	d := ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	if mediaType != ocispec.MediaTypeImageManifest && mediaType != ocispec.MediaTypeImageIndex {
		l.origin.Send(http.MethodPost, "/v2/org/app/blobs/uploads/?digest="+d.Digest.String(), "", b)
		return d
	}
	for _, name := range append(tags, d.Digest.String()) {
		l.origin.Send(http.MethodPut, "/v2/org/app/manifests/"+name, mediaType, b)
	}
	return d
}

// push uploads an image for three platforms, and returns its name. Images with the same content have the same
// unpacked layers.
func (l storeLab) push(content string, compress bool) string {
	var manifests []ocispec.Descriptor
	for _, arch := range []string{runtime.GOARCH, "s390x", "mips64le"} {
		layer := fixture.TarOfFiles(l.t, 1, func(int) (string, []byte) { return "file", []byte(content + arch) })
		config := ocispec.Image{
			Platform: ocispec.Platform{OS: "linux", Architecture: arch},
			RootFS:   ocispec.RootFS{Type: "layers", DiffIDs: []digest.Digest{digest.FromBytes(layer.Data)}},
		}
		if compress {
			layer = fixture.GzipLayer(l.t, layer.Data)
		}
		d := l.put(ocispec.MediaTypeImageManifest, map[string]any{
			"schemaVersion": 2,
			"mediaType":     ocispec.MediaTypeImageManifest,
			"config":        l.put(ocispec.MediaTypeImageConfig, config),
			"layers":        []ocispec.Descriptor{l.put(layer.MediaType, layer.Data)},
		})
		d.Platform = &config.Platform
		manifests = append(manifests, d)
	}
	tag := fixture.Unique()
	l.put(ocispec.MediaTypeImageIndex,
		map[string]any{"schemaVersion": 2, "mediaType": ocispec.MediaTypeImageIndex, "manifests": manifests}, tag)
	return l.origin.Host + "/org/app:" + tag
}

// pullWithoutBlobs pulls an image whose layer Docker has already unpacked, and returns its name.
func (l storeLab) pullWithoutBlobs(platform string) string {
	content := fixture.Unique()
	l.docker.Must("pull", "--platform", platform, l.push(content, true))
	name := l.push(content, false)
	l.docker.Must("pull", "--platform", platform, name)
	return name
}

// wantUsable checks that the commands which read an image from Docker work for name. It publishes only
// platform, so verify must refuse the image if Docker has others too.
func (l storeLab) wantUsable(name, platform string, hasOthers bool) {
	l.t.Helper()
	file := filepath.Join(l.t.TempDir(), "app.tar")
	l.dockchain.Must("save", name, file)
	l.wantRecognized(name, file)
	fixture.WantWords(l.t, "verify --all", l.dockchain.Must("verify", "--all"), name)
	l.dockchain.Must("publish", name, "--as", "me/app:1", "--platform", platform, "--yes")
	out, err := l.dockchain.Try("verify", "docker-daemon:"+name)
	if (err != nil) != hasOthers || hasOthers && !strings.Contains(out, "no known author has released") {
		l.t.Errorf("verify, with unsigned platforms = %t: %v: %s", hasOthers, err, out)
	}
	l.dockchain.Must("diff", "me/app:1", "docker-daemon:"+name, "--platform", platform)
	l.docker.Must("rmi", name)
	fixture.WantWords(l.t, "docker load", l.docker.Must("load", "-i", file), name)
	l.docker.Must("create", "--pull=never", "--platform", platform, name, "/file")
}

// wantRecognized checks that a second signer's save would find the image in file, and so keep the file.
func (l storeLab) wantRecognized(name, file string) {
	l.t.Helper()
	e, err := engine.Open(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	defer e.Close()
	id, err := e.SavedID(l.t.Context(), name)
	if err != nil {
		l.t.Fatal(err)
	}
	f, err := os.Open(file)
	if err != nil {
		l.t.Fatal(err)
	}
	defer f.Close()
	if ids, err := transport.ImageIDs(l.t.Context(), f); !slices.Contains(ids, id) {
		l.t.Errorf("the archive has the IDs %v, %v, want %s", ids, err, id)
	}
}

// Images are usable if Docker lacks their blobs, or has only another platform than its own.
func TestStoreExports(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newStoreLab(t)
	for _, platform := range []string{nativePlatform, foreignPlatform} {
		l.wantUsable(l.pullWithoutBlobs(platform), platform, false)
	}
	for _, platforms := range [][]string{{foreignPlatform}, {nativePlatform, foreignPlatform}} {
		name := l.push(fixture.Unique(), true)
		for _, platform := range platforms {
			l.docker.Must("pull", "--platform", platform, name)
		}
		// The classic store keeps only the platform that was pulled last.
		l.wantUsable(name, foreignPlatform, len(platforms) > 1 && sandbox.Current() == sandbox.Sid)
	}
	if sandbox.Current() == sandbox.Sid { // a complete platform must not hide one without blobs
		name := l.pullWithoutBlobs(nativePlatform)
		l.docker.Must("pull", "--platform", foreignPlatform, name)
		l.wantUsable(name, nativePlatform, true)
	}
}

// If nobody has the blobs, commands fail with a hint that repairs the image.
func TestStoreNoBlobs(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newStoreLab(t)
	name, file := l.pullWithoutBlobs(nativePlatform), filepath.Join(t.TempDir(), "app.tar")
	const renamed = "localhost/renamed:1"
	l.docker.Must("tag", name, renamed)
	l.docker.Must("rmi", name)
	commands := [][]string{
		{"save", renamed, file},
		{"publish", renamed, "--as", "me/app:1", "--yes"},
		{"verify", "docker-daemon:" + renamed},
		{"diff", "docker-daemon:" + renamed, "docker-daemon:" + renamed},
	}
	for _, args := range commands {
		if out, err := l.dockchain.Try(args...); err == nil || !strings.Contains(out, "dockchain fetch") {
			t.Errorf("%s: %v: %s", args[0], err, out)
		}
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("save left a file")
	}
	if out, _ := l.dockchain.Try("verify", "--all", "-o", "json"); strings.Count(out, `"unread"`) != 1 {
		t.Errorf("want one unread image: %s", out)
	}
	l.dockchain.Must("fetch", name, "--load")
	l.docker.Must("save", "--platform", nativePlatform, "-o", file, renamed)
	for _, args := range commands {
		l.dockchain.Must(args...)
	}
}

// fetch --load gives an image the same ID as docker pull, for releases, other registries' images and their links.
func TestStoreLoadID(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newStoreLab(t)
	name := l.push("app", true)
	l.dockchain.Must("publish", "docker://"+name, "--as", "me/app:1", "--yes")
	takeID := func(name string) string {
		defer l.docker.Must("rmi", name)
		return l.docker.Must("image", "inspect", "-f", "{{.Id}}", name)
	}
	for _, platform := range []string{nativePlatform, foreignPlatform} {
		l.docker.Must("pull", "--platform", platform, name)
		want := takeID(name)
		wantID := func(target string) {
			l.dockchain.Must("fetch", target, "--platform", platform, "--load-as", "app:1")
			l.dockchain.Must("verify", "docker-daemon:app:1")
			l.docker.Must("create", "--pull=never", "--name", "app", "app:1", "/file")
			l.docker.Must("rm", "app")
			if got := takeID("app:1"); got != want {
				t.Errorf("%s for %s has the ID %s, want %s", target, platform, got, want)
			}
		}
		wantID("me/app:1")
		wantID(name)
		shared := l.dockchain.Must("share", name, "--platform", platform, "--yes", "-o", "json")
		wantID(regexp.MustCompile(`magnet:\?xt=urn:btih:\w+`).FindString(shared))
	}
}

// insteadConfig writes a configuration file that replaces registry with mirror, and returns its path.
func insteadConfig(t *testing.T, registry, mirror string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.toml")
	text := fmt.Appendf(nil, "[upstream]\ninstead = { %q = %q }\n", registry, mirror)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// save downloads missing blobs from the mirror that [upstream] names.
func TestSaveInstead(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newStoreLab(t)
	name := l.pullWithoutBlobs(nativePlatform)
	var asked atomic.Bool
	mirror := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		asked.Store(true)
		r.SetURL(&url.URL{Scheme: "http", Host: l.origin.Host})
	}})
	defer mirror.Close()
	config := insteadConfig(t, l.origin.Host, mirror.Listener.Addr().String())
	l.dockchain.Must("save", name, filepath.Join(t.TempDir(), "app.tar"), "--config", config)
	if !asked.Load() {
		t.Error("save bypassed the mirror")
	}
}

// The hint for a Docker Hub name that looks like an author's is a command that works.
func TestPinHubHint(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := storeLab{t: t, origin: fixture.NewOrigin(t)}
	program, home := fixture.Program(t), testnet.Home(t)
	testnet.Run(t, program, home, "--config", insteadConfig(t, "docker.io", l.origin.Host))
	dockchain := tool.New(t, program, "--home", home)
	_, name, _ := strings.Cut(l.push("app", true), "/")
	for _, command := range []string{"pin ", "pin --follow "} {
		out, err := dockchain.Try(strings.Fields(command + name)...)
		want := command + "docker.io/" + name
		if err == nil || !strings.Contains(out, "dockchain "+want) {
			t.Errorf("%s: %v: %s", command+name, err, out)
		}
		dockchain.Must(strings.Fields(want)...)
	}
}
