//go:build e2e

package clients

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	dockerengine "github.com/dockchains/dockchain/node/transport/engine"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// counter is Debian's docker-registry, and counts who asks it for manifests.
type counter struct {
	t    *testing.T
	host string

	mu    sync.Mutex
	asked map[string]int // by method and program
	fail  int            // status that it answers instead; 0: none
}

func newCounter(t *testing.T) *counter {
	t.Helper()
	behind := fixture.ServeDockerRegistry(t, t.TempDir(), "")
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: behind})
	c := &counter{t: t, asked: map[string]int{}}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.mu.Lock()
		if strings.Contains(r.URL.Path, "/manifests/") {
			c.asked[r.Method+" "+r.UserAgent()]++
		}
		status := c.fail
		c.mu.Unlock()
		if status != 0 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(status)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(srv.Close)
	c.host = strings.TrimPrefix(srv.URL, "http://")
	return c
}

// push has a tag be an image from now on, and counts anew.
func (c *counter) push(name string, img testnet.Image) {
	c.t.Helper()
	tool.New(c.t, "skopeo", "--insecure-policy").Must("copy", "--preserve-digests", "--dest-tls-verify=false", "oci:"+img.Lay(c.t).Dir, "docker://"+c.host+"/"+name)
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.asked)
}

func (c *counter) answers(status int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fail = status
}

func (c *counter) count(method, program string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.asked[method+" "+program]
}

// pull has a node's registry give the manifest of a tag.
func (c *counter) pull(n *testnet.Node, repo, tag string) {
	c.t.Helper()
	res, err := http.Get("http://" + n.Addresses().Registry + "/v2/" + c.host + "/" + repo + "/manifests/" + tag)
	if err != nil {
		c.t.Fatal(err)
	}
	defer res.Body.Close()
	if b, err := io.ReadAll(res.Body); err != nil || res.StatusCode != http.StatusOK {
		c.t.Fatalf("pulling %s: %s %s %v", repo, res.Status, b, err)
	}
}

// noDocker keeps a node from asking the registries of the images in this machine's Docker.
func noDocker() (dockerengine.Place, error) { return dockerengine.Place{}, dockerengine.ErrNoEngine }

// The node reports that a pulled tag has moved in docker-registry, using only HEAD requests. Refused requests produce
// no news.
func TestNewsOfMovedTags(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	registry := newCounter(t)
	registry.push("org/app:latest", testnet.Image{Seed: 21, Layers: []int64{1000}})
	net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Version, cfg.News.From, cfg.News.Every = "one", "all", 500*time.Millisecond
		cfg.FindDocker = noDocker
	}).Start()
	bob := net.Node(0)
	registry.pull(bob, "org/app", "latest")
	asked := func(n int) func() bool {
		return func() bool { return registry.count(http.MethodHead, "dockchain/one") >= n }
	}
	testnet.Await(t, "the registry to be asked", asked(3))
	if list := fixture.NewsOf(t, bob).News; len(list) > 0 {
		t.Errorf("there is news of a tag that did not move: %+v", list)
	}
	for _, status := range []int{http.StatusTooManyRequests, http.StatusUnauthorized, http.StatusBadGateway} {
		registry.answers(status)
		before := registry.count(http.MethodHead, "dockchain/one")
		testnet.Await(t, "the registry to refuse", asked(before+1))
	}
	if list := fixture.NewsOf(t, bob).News; len(list) > 0 || bob.Log("level=WARN") {
		t.Errorf("there is news of a registry that does not answer: %+v", list)
	}
	registry.answers(0)

	registry.push("org/app:latest", testnet.Image{Seed: 22, Layers: []int64{1000}})
	ref := registry.host + "/org/app:latest"
	i := fixture.AwaitNews(t, bob, "a tag that moved", func(i api.NewsItem) bool { return i.Kind == api.NewsMoved })
	if i.Ref != ref || i.Text != "its tag is another image since today" || i.Command != "docker pull "+ref {
		t.Errorf("it says %+v", i)
	}
	if n := registry.count(http.MethodGet, "dockchain/one"); n > 0 {
		t.Errorf("%d manifests were read, which registries count as pulls", n)
	}
	bob.Restart()
	if list := fixture.NewsOf(t, bob).News; len(list) != 1 || list[0].ID != i.ID || !list[0].Since.Equal(i.Since) {
		t.Errorf("after a restart there is %+v, want %+v", list, i)
	}
	registry.pull(bob, "org/app", "latest")
	testnet.Await(t, "the news to end with the next pull", func() bool { return len(fixture.NewsOf(t, bob).News) == 0 })
}

// Only one of two site members polls the registry for news.
func TestNewsInSite(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	registry := newCounter(t)
	registry.push("org/app:1", testnet.Image{Seed: 23, Layers: []int64{1000}})
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("correct horse battery staple\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		cfg.Version, cfg.News.From, cfg.News.Every = []string{"one", "two"}[i], "all", 2*time.Second
		cfg.FindDocker = noDocker
		cfg.Site.Name, cfg.Site.SecretFile = "office", secret
	}).Start().Connect().AwaitPeers(1)
	for _, n := range net.Nodes() {
		testnet.Await(t, n.String()+" to meet the other member", func() bool { return len(n.Primary().Site.Members()) == 1 })
		registry.pull(n, "org/app", "1")
	}
	registry.push("org/app:1", testnet.Image{Seed: 24, Layers: []int64{1000}})
	for _, n := range net.Nodes() {
		fixture.AwaitNews(t, n, "a tag that moved", func(i api.NewsItem) bool { return i.Kind == api.NewsMoved })
	}
	if one, two := registry.count(http.MethodHead, "dockchain/one"), registry.count(http.MethodHead, "dockchain/two"); (one == 0) == (two == 0) {
		t.Errorf("the members asked %d and %d times, want one of them alone to ask", one, two)
	}
}
