package released_test

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/testnet/netns"
	"github.com/dockchains/dockchain/testnet/released"
)

// expectedRegistry describes a registry that is the keeper of one author, whom the tests call alice.
type expectedRegistry struct {
	Author    string
	Namespace string
	Release   keptRelease
	Readme    string // of that release
	Revoked   keptRelease
	Reason    string // of the revocation
}

// The link of a keptRelease has lost its addresses of peers, so that no test dials them.
type keptRelease struct{ Name, Digest, Magnet string }

// A new node without peers gets a release and a revocation from the registry that a release has written.
func TestReleasedRegistryKeeper(t *testing.T) {
	t.Parallel()
	t.Run("by link", func(t *testing.T) {
		t.Parallel()
		r := serveReleasedRegistry(t)
		c := api.NewLocalClient(r.startNode(t, "reader").Handler())
		_, err := c.Fetch(t.Context(), api.FetchRequest{Target: r.want.Revoked.Magnet}, nil)
		if !errors.Is(err, api.ErrRejected) || !strings.Contains(err.Error(), r.want.Reason) {
			t.Errorf("fetching the revoked release: %v, want a refusal with %q", err, r.want.Reason)
		}
		r.checkFetch(t, c, r.want.Release.Magnet)
	})
	t.Run("by name", func(t *testing.T) {
		t.Parallel()
		r := serveReleasedRegistry(t)
		n := r.startNode(t, "reader")
		c, want := api.NewLocalClient(n.Handler()), r.want
		if err := c.SetAlias(t.Context(), api.Alias{Name: "alice", Author: want.Namespace}); err != nil {
			t.Fatal(err)
		}
		r.checkFetch(t, c, want.Release.Name)
		checkPull(t, n, want.Release.Name, want.Release.Digest)
		if got, err := c.Readme(t.Context(), want.Release.Name); err != nil || got.Text != want.Readme {
			t.Errorf("the README is %+v, %v, want %q", got, err, want.Readme)
		}
		checkRevoked(t, n, c, want.Revoked.Name, want.Revoked.Digest)
	})
}

// After her upgrade, the author still has her keeper, and needs to upload nothing again.
func TestReleasedRegistryIsCurrent(t *testing.T) {
	t.Parallel()
	r := serveReleasedRegistry(t)
	c := api.NewLocalClient(r.startNode(t, "alice").Handler())
	checkAuthor(t, c, r.want.Author)
	missing, err := c.MissingUploads(t.Context(), api.MissingUploadsRequest{Namespace: r.want.Namespace})
	if err != nil || !missing.Current {
		t.Errorf("the registry lacks %+v, %v, want nothing", missing, err)
	}
}

// addRegistryKeeperAnswers adds the answers of the routes with which an author's command uploads to her registry.
func addRegistryKeeperAnswers(t *testing.T, answers map[string][]byte) {
	r := serveReleasedRegistry(t)
	n := r.startNode(t, "alice")
	for _, request := range []struct{ path, body string }{
		{"/api/v1/author/keeper/images", `{"namespace":"hub.example/alice","from":1,"to":5}`},
		{"/api/v1/author/keeper", `{"namespace":"hub.example/alice","end":true}`},
		{"/api/v1/author/keeper/log", `{"namespace":"hub.example/alice"}`},
	} {
		name := "POST " + request.path + " " + request.body
		status, answer := n.ask(t, http.MethodPost, request.path, request.body)
		if status != http.StatusOK {
			t.Errorf("%s: status %d: %s", name, status, answer)
		}
		answers[name] = answer
	}
}

// A releasedRegistry serves the repository NAMESPACE/dockchain, as a release has left it.
type releasedRegistry struct {
	want expectedRegistry
	dir  string // the unpacked data
	web  *netns.Web
}

func serveReleasedRegistry(t *testing.T) releasedRegistry {
	t.Helper()
	const release = "testdata/4c9ca68/registry"
	r := releasedRegistry{want: readExpected[expectedRegistry](t, release), dir: released.Unpack(t, release)}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if r.web, err = netns.NewWeb(l); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.web.Close() })

	host, namespace, _ := strings.Cut(r.want.Namespace, "/")
	mux, repository := http.NewServeMux(), "GET /v2/"+namespace+"/dockchain"
	mux.HandleFunc("GET /v2/{$}", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc(repository+"/manifests/{tag}", func(w http.ResponseWriter, req *http.Request) {
		d, _ := os.ReadFile(filepath.Join(r.dir, "registry", "tags", req.PathValue("tag"))) // an unknown tag gives 404
		r.serveBlob(w, req, digest.Digest(d), ocispec.MediaTypeImageManifest)
	})
	mux.HandleFunc(repository+"/blobs/{digest}", func(w http.ResponseWriter, req *http.Request) {
		r.serveBlob(w, req, digest.Digest(req.PathValue("digest")), "application/octet-stream")
	})
	mux.HandleFunc(repository+"/tags/list", func(w http.ResponseWriter, _ *http.Request) {
		var list struct {
			Tags []string `json:"tags"`
		}
		files, _ := os.ReadDir(filepath.Join(r.dir, "registry", "tags")) // the tests miss the tags
		for _, f := range files {
			list.Tags = append(list.Tags, f.Name())
		}
		_ = json.NewEncoder(w).Encode(list)
	})
	r.web.Handle(host, mux)
	return r
}

func (r releasedRegistry) serveBlob(w http.ResponseWriter, req *http.Request, d digest.Digest, mediaType string) {
	if d.Validate() != nil {
		http.NotFound(w, req)
		return
	}
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Docker-Content-Digest", d.String())
	http.ServeFile(w, req, filepath.Join(r.dir, "registry", "blobs", "sha256", d.Encoded()))
}

// startNode starts a node that checks names, and reaches no other host. Any home but alice is a new one.
func (r releasedRegistry) startNode(t *testing.T, home string) *running {
	t.Helper()
	return start(t, filepath.Join(r.dir, home), onDayOfData("4c9ca68"), func(cfg *node.Config) {
		cfg.Names = claims.Config{Check: true, Pause: time.Hour, Roots: r.web.Roots(), Dial: r.web.Dial}
	})
}

// checkFetch checks that target gives the valid release, from the registry.
func (r releasedRegistry) checkFetch(t *testing.T, c *api.Client, target string) {
	t.Helper()
	f, err := c.Fetch(t.Context(), api.FetchRequest{Target: target}, nil)
	if err != nil || f.Digest != r.want.Release.Digest || f.Author != r.want.Author || f.BytesFromRegistry == 0 {
		t.Errorf("fetching %s: %+v, %v, want %s from the registry", target, f, err, r.want.Release.Digest)
	}
}
