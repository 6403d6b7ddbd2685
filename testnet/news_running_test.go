package main_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// told is an endpoint that keeps what it is told.
type told struct {
	*httptest.Server
	mu   sync.Mutex
	all  []string
	down bool
}

func newTold(t *testing.T) *told {
	e := &told{}
	e.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(r.Body)
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.down || err != nil || r.Header.Get("Signature") == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		e.all = append(e.all, string(b))
	}))
	t.Cleanup(e.Close)
	return e
}

func (e *told) lines() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.all)
}

// TestNewsReachesEndpoints: a revoked image that runs is told to endpoints once, also after a restart, and
// until then to one that was away.
func TestNewsReachesEndpoints(t *testing.T) {
	t.Parallel()
	plain, events := newTold(t), newTold(t)
	events.down = true
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		if i == 1 {
			cfg.News.Endpoints = []node.JournalEndpoint{
				{Name: "phone", URL: plain.URL, Format: "text", Backoff: time.Millisecond},
				{Name: "siem", URL: events.URL, Backoff: time.Millisecond},
			}
		}
	}).Start().Connect().AwaitPeers(1)
	alice, bob := net.Node(0), net.Node(1)
	namesAs(t, bob, alice, "alice")
	pub := alice.Publish("app:1.0", testnet.Image{Seed: 11, Layers: []int64{1000}})
	bob.Fetch("alice/app:1.0")
	start := runs.Event{At: time.Now(), Kind: runs.Container, Action: runs.Start, ID: "c1", Name: "web-1", Image: "app:1.0", Digest: pub.Digest}
	if err := bob.Journal().Append(t.Context(), []runs.Event{start}); err != nil {
		t.Fatal(err)
	}
	if _, err := alice.Exchange().Revoke(t.Context(), exchange.RevokeRequest{Target: "me/app:1.0", Reason: "CVE-2026-1"}); err != nil {
		t.Fatal(err)
	}
	i := awaitNews(t, bob, "a revoked image that runs", func(i api.NewsItem) bool { return len(i.RunsAs) > 0 })
	if d := cmp.Diff([]string{"web-1"}, i.RunsAs); d != "" || i.Text != `"CVE-2026-1"; runs here as web-1` {
		t.Errorf("it says %+v", i)
	}
	want := []string{"revoked: alice/app:1.0: \"CVE-2026-1\"; runs here as web-1 (dockchain search app)\n"}
	testnet.Await(t, "the endpoint to be told", func() bool { return len(plain.lines()) > 0 })

	bob.Restart()
	events.mu.Lock()
	events.down = false
	events.mu.Unlock()
	testnet.Await(t, "the endpoint that was away to be told", func() bool { return len(events.lines()) > 0 })
	if d := cmp.Diff(want, slices.Compact(plain.lines())); d != "" { // it may come twice, as the node was stopped
		t.Errorf("what the endpoint was told, -want +got\n%s", d)
	}
	if got := slices.Compact(events.lines()); len(got) != 1 || !strings.Contains(got[0], `"type":"com.github.dockchains.news.revoked","subject":"alice/app:1.0"`) {
		t.Errorf("the other endpoint was told %q", got)
	}

	c := api.NewLocalClient(bob.Handler())
	defer c.Close()
	if err := c.ReadNews(t.Context(), i.ID); err != nil {
		t.Fatal(err)
	}
	bob.Restart()
	if list := newsOf(t, bob).News; len(list) != 1 || !list[0].Read {
		t.Errorf("after a restart, it was not read: %+v", list)
	}
}

// TestNewsOfDocker: a container runs an image that its author takes back, with a real Docker.
func TestNewsOfDocker(t *testing.T) {
	t.Parallel()
	docker := newDocker(t)
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) { cfg.WatchDocker = i == 1 }).Start().Connect().AwaitPeers(1)
	alice, bob := net.Node(0), net.Node(1)
	namesAs(t, bob, alice, "alice")
	repo, container := unique(), unique()
	importSleeper(t, repo+":made")
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	if _, err := alice.Exchange().Publish(ctx, exchange.PublishRequest{Source: "docker-daemon:" + repo + ":made", As: "me/" + repo + ":1.0"}, nil); err != nil {
		t.Fatal(err)
	}
	docker.must("rmi", repo+":made")
	got, err := bob.Exchange().Fetch(ctx, exchange.FetchRequest{Target: "alice/" + repo + ":1.0", Load: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", "-f", got.Loaded).Run() })
	t.Cleanup(func() { _ = exec.Command("docker", "rm", "-f", container).Run() })
	docker.must("run", "--detach", "--name", container, "--network", "none", got.Loaded)
	if _, err := alice.Exchange().Revoke(ctx, exchange.RevokeRequest{Target: "me/" + repo + ":1.0", Reason: "a hole"}); err != nil {
		t.Fatal(err)
	}
	is := func(i api.NewsItem) bool { return i.Kind == api.NewsRevoked && slices.Contains(i.RunsAs, container) }
	if i := awaitNews(t, bob, "the container", is); i.Reason != "a hole" || i.Ref != "alice/"+repo+":1.0" {
		t.Errorf("it says %+v", i)
	}
	c := api.NewLocalClient(bob.Handler())
	defer c.Close()
	testnet.Await(t, "status to tell that it runs", func() bool {
		s, err := c.Status(ctx)
		return err == nil && s.News != nil && len(s.News.RevokedRunning) == 1
	})
	docker.must("rm", "-f", container)
	awaitNews(t, bob, "that nothing runs", func(i api.NewsItem) bool { return i.Kind == api.NewsRevoked && len(i.RunsAs) == 0 })
}

// importSleeper makes an image in the Engine whose program stays until it is killed.
func importSleeper(t *testing.T, name string) {
	t.Helper()
	dir := t.TempDir()
	source := filepath.Join(dir, "main.go")
	if err := os.WriteFile(source, []byte("package main\n\nimport \"time\"\n\nfunc main() { time.Sleep(time.Hour); println(\""+name+"\") }\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", filepath.Join(dir, "sleeper"), source)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building: %v\n%s", err, out)
	}
	load := exec.CommandContext(t.Context(), "docker", "import", "--change", `CMD ["/hello"]`, "-", name)
	load.Stdin = bytes.NewReader(tarLayer(t, 1000, filepath.Join(dir, "sleeper")))
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("docker import: %v\n%s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", "-f", name).Run() })
}
