package scenarios

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// newRelayingSite starts the members of a site that have no logins, and accept those of their clients.
func newRelayingSite(t testing.TB, size int, changes ...func(*node.Config)) []*testnet.Node {
	secret := officeSecret(t)
	nodes := onOneLAN(testnet.New(t, size).Configure(func(_ int, cfg *node.Config) {
		cfg.Site = site.Config{Name: "office", SecretFile: secret}
		cfg.RegistryCA = filepath.Join(cfg.Home, "ca.crt")
		for _, change := range changes {
			change(cfg)
		}
	})).Nodes()
	for _, n := range nodes {
		testnet.Await(t, "all members", func() bool {
			return n.Primary().Site.Status().Members == size-1
		})
	}
	return nodes
}

func basicLogin(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// A mirrorClient requests org/app of a registry from a node, as containerd does.
type mirrorClient struct {
	node          *testnet.Node
	origin        *fixture.Origin
	authorization string
}

// do sends a request to url, in which NODE stands for the node's address.
func (c mirrorClient) do(method, url string) (challenge string, body []byte, err error) {
	ca, err := os.ReadFile(filepath.Join(c.node.Home(), "ca.crt"))
	if err != nil {
		return "", nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	url = strings.Replace(url, "NODE", c.node.Addresses().Registry, 1)
	req, err := http.NewRequestWithContext(c.origin.T.Context(), method, url, nil)
	if err != nil {
		return "", nil, err
	}
	req.Header.Set("Authorization", c.authorization)
	req.Header.Set("User-Agent", "containerd/2.1.0")
	transport := sim.NewTransport(c.origin.T)
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	defer transport.CloseIdleConnections()
	res, err := transport.RoundTrip(req)
	if err != nil {
		return "", nil, err
	}
	defer res.Body.Close()
	if body, err = io.ReadAll(res.Body); res.StatusCode >= http.StatusBadRequest {
		err = fmt.Errorf("%s %s: %s: %s", method, url, res.Status, body)
	}
	return res.Header.Get("WWW-Authenticate"), body, err
}

func (c mirrorClient) url(path string) string {
	return "https://NODE/v2/org/app/" + path + "?ns=" + c.origin.Host
}

// wantChallenge checks that a request for path gets a challenge that contains want.
func (c mirrorClient) wantChallenge(path, want string) {
	c.origin.T.Helper()
	if got, _, err := c.do(http.MethodGet, c.url(path)); !strings.Contains(got, want) {
		c.origin.T.Errorf("%s: challenge %q, want %q: %v", path, got, want, err)
	}
}

// wantImage pulls l, which has the tag 1.
func (c mirrorClient) wantImage(l *testnet.Layout) {
	c.origin.T.Helper()
	get := func(path string, d digest.Digest) {
		if _, b, err := c.do(http.MethodGet, c.url(path)); err != nil || digest.FromBytes(b) != d {
			c.origin.T.Errorf("%s: %s: got %d bytes: %v", c.node, path, len(b), err)
		}
	}
	get("manifests/1", l.Root.Digest)
	var wg sync.WaitGroup
	for d := range l.Blobs {
		wg.Go(func() { get("blobs/"+d.String(), d) })
	}
	wg.Wait()
}

// wantNothing checks that no form of request gets a part of l.
func (c mirrorClient) wantNothing(l *testnet.Layout) {
	c.origin.T.Helper()
	root := l.Root.Digest.String()
	c.wantRefused("manifests/1", "manifests/"+root, "blobs/"+root, "blobs/"+fixture.LargestBlob(l).String(), "tags/list")
}

func (c mirrorClient) wantRefused(paths ...string) {
	c.origin.T.Helper()
	for _, path := range paths {
		plain, named := strings.Replace(c.url(path), "https", "http", 1), "https://NODE/v2/"+c.origin.Host+"/org/app/"
		for _, url := range []string{c.url(path), plain, named + path} {
			for _, method := range []string{http.MethodHead, http.MethodGet} {
				if challenge, _, err := c.do(method, url); err == nil || challenge != "" && url != c.url(path) {
					c.origin.T.Errorf("%s: %s %s: error %v, challenge %q", c.node, method, url, err, challenge)
				}
			}
		}
	}
}

func TestClientLoginsTokenExpires(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), newRelayingSite(t, 1)[0]
		l := fixture.TinyImage(641).Lay(t)
		o.Push(l, "1")
		tokens := o.RequireTokens()
		c := mirrorClient{n, o, "Bearer " + tokens.Issue()}
		if _, _, err := c.do(http.MethodGet, c.url("manifests/1")); err != nil {
			t.Fatal(err)
		}
		tokens.ExpireAll()
		c.wantChallenge("blobs/"+fixture.LayerOfSize(t, l, 100).String(), `error="invalid_token"`)
		c.authorization = "Bearer " + tokens.Issue()
		c.wantImage(l)
		o.GoOffline()
		c.wantImage(l)
		mirrorClient{n, o, "Bearer " + tokens.Issue()}.wantNothing(l)
	})
}

// wantNoTrace checks that secret is neither in the log nor in the files of a stopped node.
func wantNoTrace(t testing.TB, n *testnet.Node, secret string) {
	t.Helper()
	err := filepath.WalkDir(n.Home(), func(path string, e os.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		if bytes.Contains(b, []byte(secret)) {
			return errors.New(path + " has the secret")
		}
		return err
	})
	if err != nil || n.Log(secret) {
		t.Errorf("files: %v; the log has the secret: %t", err, n.Log(secret))
	}
}

// Another registry claims to have a private image, but knows only its digests.
func TestThreatManifestListsPrivateLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, nodes := fixture.NewOrigin(t), newRelayingSite(t, 3)
		l := testnet.Image{Seed: 643, Layers: []int64{1 << 20}}.Lay(t)
		layer, login := fixture.LargestBlob(l), basicLogin("alice", "right")
		o.Push(l, "1")
		o.RequireLogin()
		mirrorClient{nodes[0], o, login}.wantImage(l)
		mirrorClient{nodes[1], o, login}.wantImage(l)
		testnet.Await(t, "the second node to evict the layer, but keep its permit", func() bool {
			fixture.Collect(t, nodes[1], 1)
			return !fixture.NewPuller(t, nodes[1]).Has(layer)
		})

		for _, isPrivate := range []bool{false, true} {
			other := fixture.NewOrigin(t)
			other.Send(http.MethodPut, "/v2/org/app/manifests/1", l.Root.MediaType, append(o.Read(l, l.Root.Digest), ' '))
			other.Set(func() {
				other.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
					w.Header().Set("Docker-Content-Digest", l.Root.Digest.String())
					if isPrivate && r.Header.Get("Authorization") == "" {
						return refuses(w, r, "")
					}
					// It agrees to all access checks.
					return !strings.HasSuffix(r.URL.Path, "/1") &&
						(r.Method == http.MethodHead || r.Header.Get("Range") == "bytes=0-0")
				}
			})
			for _, n := range nodes {
				c := mirrorClient{n, other, basicLogin("mallory", "any")}
				if _, _, err := c.do(http.MethodGet, c.url("manifests/1")); err != nil {
					t.Fatal(err)
				}
				c.wantRefused("blobs/"+layer.String(), "manifests/2", "manifests/"+l.Root.Digest.String())
			}
		}

		c := mirrorClient{nodes[0], o, ""}
		_, _, _ = c.do(http.MethodPost, "http://NODE/v2/mine/blobs/uploads/?mount="+layer.String())
		for _, name := range []string{"mine", "me/app", o.Host + "/org/other"} {
			if _, _, err := c.do(http.MethodGet, "http://NODE/v2/"+name+"/blobs/"+layer.String()); err == nil {
				t.Errorf("%s serves the layer", name)
			}
		}

		// A registry that really has the layer still works, and so does the private one.
		honest := fixture.NewOrigin(t)
		honest.Push(l, "1")
		mirrorClient{nodes[0], honest, ""}.wantImage(l)
		mirrorClient{nodes[2], o, login}.wantImage(l)
	})
}

func TestClientLoginsReleaseListsPrivateLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
			cfg.RegistryCA = filepath.Join(cfg.Home, "ca.crt")
		}).Start().Connect().AwaitPeers(1)
		o, l := fixture.NewOrigin(t), testnet.Image{Seed: 644, Layers: []int64{1 << 20}}.Lay(t)
		o.Push(l, "1")
		o.RequireLogin()
		n := net.Node(0)
		mirrorClient{n, o, basicLogin("alice", "right")}.wantImage(l)

		offer := testnet.NewOffer(t, l, "app:1", func(_ digest.Digest, b []byte) []byte { return make([]byte, len(b)) })
		author, hostile := testnet.NewAuthor(t), net.Hostile()
		history := author.History()
		history.Serve(hostile, history.Release(offer.Release))
		offer.Serve(hostile)
		hostile.Connect(n)
		p, name := fixture.NewPuller(t, n), string(author.ID)+"/app"
		p.Pull(name + ":1")
		if c, err := n.Primary().Pulls.Open(t.Context(), pull.Blob{Name: name, Digest: fixture.LargestBlob(l)}, pull.Options{Requester: access.As(access.Local)}); err == nil {
			t.Errorf("an author who knows only its digest opens a private layer (close: %v)", c.Close())
		}

		net.Node(1).PublishLayout("app:1", l)
		name = fixture.AuthorID(t, net.Node(1)) + "/app"
		p.Pull(name + ":1")
		p.WantAllBlobs(name, l)
	})
}

// The rules read the signatures of a private image with the client's login.
func TestClientLoginsSignatures(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), newRelayingSite(t, 1)[0]
		signed := fixture.TinyImage(645).Lay(t)
		o.Push(signed, "1")
		o.Push(fixture.TinyImage(646).Lay(t), "unsigned")
		signer := api.TrustRequest{Name: "ci", Keys: []string{o.Sign(signed)}}
		if _, err := n.Primary().Actions.People.Trust(t.Context(), signer); err != nil {
			t.Fatal(err)
		}
		fixture.Trust(t, n, nil).Require(1, o.Host+"/org/app")
		c := mirrorClient{n, o, "Bearer " + o.RequireTokens().Issue()}
		c.wantImage(signed)
		c.wantRefused("manifests/unsigned")
		mirrorClient{n, o, ""}.wantChallenge("blobs/"+fixture.LargestBlob(signed).String(), "Bearer")
	})
}
