//go:build e2e

package clients

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// The node reports a real Docker container that runs a revoked image.
func TestNewsOfDocker(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) { cfg.WatchDocker = i == 1 }).Start().Connect().AwaitPeers(1)
	alice, bob := net.Node(0), net.Node(1)
	fixture.SetAlias(t, bob, alice, "alice")
	repo, container := fixture.Unique(), fixture.Unique()
	importSleeper(t, repo+":made")
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	if _, err := alice.Primary().Actions.Images.Publish(ctx, api.PublishRequest{Source: "docker-daemon:" + repo + ":made", As: "me/" + repo + ":1.0"}, nil); err != nil {
		t.Fatal(err)
	}
	docker.Must("rmi", repo+":made")
	got, err := bob.Primary().Fetch(ctx, api.FetchRequest{Target: "alice/" + repo + ":1.0", Load: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	docker.Must("run", "--detach", "--name", container, "--network", "none", got.Loaded)
	if _, err := alice.Primary().Signer.Revoke(ctx, api.RevokeRequest{Target: "me/" + repo + ":1.0", Reason: "a hole"}); err != nil {
		t.Fatal(err)
	}
	is := func(i api.NewsItem) bool { return i.Kind == api.NewsRevoked && slices.Contains(i.RunsAs, container) }
	if i := fixture.AwaitNews(t, bob, "the container", is); i.Reason != "a hole" || i.Ref != "alice/"+repo+":1.0" {
		t.Errorf("it says %+v", i)
	}
	c := api.NewLocalClient(bob.Handler())
	defer c.Close()
	testnet.Await(t, "status to tell that it runs", func() bool {
		s, err := c.Status(ctx)
		return err == nil && s.News != nil && len(s.News.RevokedRunning) == 1
	})
	docker.Must("rm", "-f", container)
	fixture.AwaitNews(t, bob, "that nothing runs", func(i api.NewsItem) bool { return i.Kind == api.NewsRevoked && len(i.RunsAs) == 0 })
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
	load.Stdin = bytes.NewReader(fixture.TarLayer(t, 1000, filepath.Join(dir, "sleeper")))
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("docker import: %v\n%s", err, out)
	}
}
