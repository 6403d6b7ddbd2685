//go:build e2e

package browser_test

import (
	"archive/tar"
	"bytes"
	"io"
	"log"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// scene is a reader who has heard of an image of every kind of signer.
type scene struct {
	reader, bob, dalia, stranger *testnet.Node
	shared                       string // name in another registry
	images                       map[string]api.Published
}

const arabic = "خادم ويب صغير مع إعدادات عربية"

// newScene has bob, whom the reader trusts, dalia, who only has a name, and a stranger.
func newScene(t *testing.T) *scene {
	t.Helper()
	testenv.Program(t, "chromium")
	port := freePort(t)
	nodes := testnet.New(t, 4).Configure(func(i int, cfg *node.Config) {
		if i == 0 {
			cfg.API = "127.0.0.1:" + port // the same after a restart
		}
		if i == 3 {
			cfg.UploadLimit = 500_000 // fetches from the stranger take their time
		}
	}).Start().Connect().AwaitPeers(3)
	s := &scene{reader: nodes.Node(0), bob: nodes.Node(1), dalia: nodes.Node(2), stranger: nodes.Node(3), images: map[string]api.Published{}}
	for name, n := range map[string]*testnet.Node{"bob": s.bob, "dalia": s.dalia} {
		if err := s.reader.Primary().Actions.People.SetAlias(t.Context(), api.Alias{Name: name, Author: string(n.Primary().Me.ID)}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.reader.Primary().Actions.People.Trust(t.Context(), api.TrustRequest{Name: "bob", Keys: []string{string(s.bob.Primary().Me.ID)}}); err != nil {
		t.Fatal(err)
	}
	run := ocispec.ImageConfig{User: "nobody", ExposedPorts: map[string]struct{}{"8080/tcp": {}}, Cmd: []string{"serve", "--quietly and well"}}
	steps := []string{"ADD base /", "/bin/sh -c apt-get update"}
	for i, one := range []struct {
		by                *testnet.Node
		name, description string
	}{
		{s.reader, "kit-own:1.29", "nginx, built from source with HTTP/3"}, {s.bob, "kit-web:1.5", "Figures of a web server for Prometheus"}, {s.bob, "kit-web:1.4", "Figures of a web server for Prometheus"},
		{s.dalia, "kit-arabic:latest", arabic}, {s.stranger, "kit-debug:1.29", ""}, {s.dalia, "kit-bad:1", "It leaks"},
	} {
		s.images[one.name] = publish(t, one.by, api.PublishRequest{As: "me/" + one.name, Description: one.description, Readme: "# Start\n\nRun `serve`.\n\n" + arabic + "\n"},
			testnet.Image{Seed: uint64(200 + i), Layers: []int64{300_000, 40_000}, Run: run, Steps: steps, Platforms: []string{"linux/amd64", "linux/arm64"}})
		s.reader.AwaitSearch(strings.Split(one.name, ":")[0], s.images[one.name].Digest)
	}
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(server.Close)
	s.shared = strings.TrimPrefix(server.URL, "http://") + "/org/kit-shared:1.0"
	push(t, testnet.Image{Seed: 231, Layers: []int64{200_000}, Steps: []string{"RUN make known"}}.Lay(t), s.shared)
	shared, err := s.bob.Primary().Sharer.Share(t.Context(), api.ShareRequest{Name: s.shared}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.reader.AwaitSearch("kit-shared", shared.Digest)
	return s
}

// revoke has dalia take back an image that the reader knows.
func (s *scene) revoke(t *testing.T, reason string) {
	t.Helper()
	bad := s.images["kit-bad:1"]
	if _, err := s.dalia.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: bad.Digest, Reason: reason}); err != nil {
		t.Fatal(err)
	}
	testnet.Await(t, "the reader to hear of it", func() bool {
		shown, err := s.reader.Primary().Actions.Images.Show(t.Context(), "dalia/kit-bad@"+bad.Digest)
		return err == nil && shown.Revoked != ""
	})
}

// oneFile is a layer that Docker can unpack.
func oneFile(t *testing.T, content string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := w.WriteHeader(&tar.Header{Name: "file", Mode: 0o644, Size: int64(len(content)), Typeflag: tar.TypeReg}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(content)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// pulled has a client pull an image for one platform from a node's registry.
func pulled(t *testing.T, n *testnet.Node, repository, tag string) {
	t.Helper()
	ref, err := name.ParseReference(n.Addresses().Registry + "/" + repository + ":" + tag)
	if err != nil {
		t.Fatal(err)
	}
	img, err := remote.Image(ref)
	if err != nil {
		t.Fatal(err)
	}
	layers, err := img.Layers()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range layers {
		r, err := l.Compressed()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, r); err != nil {
			t.Fatal(err)
		}
		_ = r.Close()
	}
}
