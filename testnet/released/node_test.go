package released_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/transport/engine"
)

var update = flag.Bool("update", false, "add what is new to the promises")

// running is a node that serves.
type running struct {
	*node.Node
	token string
	stop  func()
}

// start opens a data directory as dockchain run does, without neighbours.
func start(t *testing.T, home string, configure ...func(*node.Config)) *running {
	t.Helper()
	forgetPorts(t, home)
	cfg := node.Loopback(home)
	if invitation := filepath.Join(home, "invitation"); exists(invitation) {
		forgetInvitationPorts(t, invitation)
		cfg.BitTorrent = "" // not allowed in a private network
	}
	cfg.Pull.Patience = time.Second // with peers who might have what is refused here
	cfg.FindDocker = func() (engine.Place, error) { return engine.Place{}, errors.New("no Docker in this test") }
	cfg.Upstream.Transport = fakeRegistry{} // which is down
	for _, change := range configure {
		change(&cfg)
	}
	n, err := node.New(cfg, slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})))
	if err != nil {
		t.Fatal(err)
	}
	token, err := os.ReadFile(filepath.Join(home, "api.token"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- n.Run(ctx) }()
	r := &running{Node: n, token: strings.TrimSpace(string(token))}
	r.stop = func() {
		if r.Node == nil {
			return
		}
		r.Node = nil
		cancel()
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("running: %v", err)
		}
		if err := n.Close(); err != nil {
			t.Errorf("closing: %v", err)
		}
	}
	t.Cleanup(r.stop)
	return r
}

// forgetPorts keeps a node from dialing the peers that a release's node met: whatever
// listens at their ports now has nothing to do with this test.
func forgetPorts(t testing.TB, home string) {
	t.Helper()
	s, err := store.OpenSmall(filepath.Join(home, "db"), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	peers, err := s.Peers()
	for i := range peers {
		peers[i].Addrs = []string{"/ip4/127.0.0.1/tcp/0"}
	}
	if err := errors.Join(err, s.SavePeers(peers...), s.Close()); err != nil {
		t.Fatal(err)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

var tcpPort = regexp.MustCompile(`/tcp/\d+`)

// forgetInvitationPorts sets the ports in a member's invitation to 0, so that the node does not dial
// the founder's old address. It verifies the invitation's checksum first, and then updates it.
func forgetInvitationPorts(t *testing.T, file string) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err == nil {
		_, err = membership.ReadInvitation(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	line, _, _ := strings.Cut(tcpPort.ReplaceAllString(string(b), "/tcp/0"), "&sum=")
	sum := sha256.Sum256([]byte(line))
	if err := os.WriteFile(file, fmt.Appendf(nil, "%s&sum=%x\n", line, sum[:4]), 0o600); err != nil {
		t.Fatal(err)
	}
}

// ask sends a request to the node's own listeners: docker search is the registry's.
func (r *running) ask(t *testing.T, method, path, body string) (status int, answer []byte) {
	t.Helper()
	status, answer, err := r.try(t.Context(), method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return status, answer
}

func (r *running) try(ctx context.Context, method, path, body string) (status int, answer []byte, err error) {
	addr := r.Addresses().API
	if strings.HasPrefix(path, "/v1/") || strings.HasPrefix(path, "/v2/") {
		addr = r.Addresses().Registry
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+addr+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("Authorization", "Bearer "+r.token)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer res.Body.Close()
	answer, err = io.ReadAll(res.Body)
	return res.StatusCode, answer, err
}

func readFile(t testing.TB, file string) []byte {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
