//go:build e2e

package clients

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

func TestStrictPushReachesRegistry(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	g, root := newGuarded(t), t.TempDir()
	ctr, hosts := tool.StartContainerd(t, g.env), filepath.Join(root, "etc/containerd/certs.d")
	g.setUp("containerd", setup.Options{Root: root, Strict: true})
	ctr.Must("images", "pull", "--hosts-dir", hosts, "example.com/org/app:1")
	g.Set(func() { // The registry denies having the layers, so that they are uploaded.
		g.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodHead {
				w.WriteHeader(http.StatusNotFound)
			}
			return r.Method == http.MethodHead
		}
	})
	ctr.Must("images", "push", "--hosts-dir", hosts, "example.com/org/app:2", "example.com/org/app:1")
	fixture.WantResponse(t, http.DefaultClient, "http://"+g.Host+"/v2/org/app/manifests/2", http.StatusOK)
}

func TestThreatStrictPushLosesTLSWithDocker(t *testing.T) { testStrictPushKeepsTLS(t, "docker") }

func TestThreatStrictPushLosesTLSWithCtr(t *testing.T) { testStrictPushKeepsTLS(t, "containerd") }

// A push uses TLS wherever it does so without the node, even if port 80 answers.
func testStrictPushKeepsTLS(t *testing.T, client string) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	insecure := func(host, addr string) *teamRegistry {
		hostsTOML := `[host."http://` + host + `"]` + "\nskip_verify = true"
		return &teamRegistry{host: host, addr: addr, insecure: true, hostsTOML: hostsTOML}
	}
	own := &teamRegistry{
		host: "ca.example", addr: "203.0.113.1:443", ca: "/etc/team.pem", hostsTOML: `ca = "/etc/team.pem"`,
	}
	l := newTeamLab(t, client, []*teamRegistry{
		own, insecure("unverified.example", "203.0.113.2:443"), insecure("http.example:81", "203.0.113.3:81"),
	})
	plainRequests := countRequests(t, "203.0.113.1:80", "203.0.113.2:80")
	l.setup = nil // without --registry-ca
	l = l.withNode(t)
	own.push(t)
	l.client.Must(append(slices.Clip(l.client.pull), own.image())...)
	certs := "/etc/" + client + "/certs.d"
	push := func(image string) (string, error) {
		if client == "containerd" {
			return l.client.Try("images", "push", "--local", "--hosts-dir", certs, "--user", "alice:right",
				image, own.image())
		}
		l.client.Must("tag", own.image(), image)
		return l.client.Try("push", image)
	}
	wantPushes := func(tag string, registries ...*teamRegistry) {
		t.Helper()
		for _, r := range registries {
			if out, err := push(r.host + "/org/app:" + tag); err != nil {
				t.Errorf("pushing to %s: %v: %s", r.host, err, out)
			}
			pushed := "http://" + r.origin.Host + "/v2/org/app/manifests/" + tag
			fixture.WantResponse(t, http.DefaultClient, pushed, http.StatusOK)
		}
	}

	l.dockchain.Must("setup", client, "--strict", "--host", "unverified.example", "--host", "http.example:81")
	wantPushes("2", l.registries...)

	// An earlier version wrote the CA on an entry with the node's plain address.
	file := filepath.Join(certs, own.host, "hosts.toml")
	text, err := os.ReadFile(file)
	if err == nil {
		node := regexp.MustCompile(`http://[0-9.:]+`).FindString(string(text))
		text = regexp.MustCompile(`https://[0-9.:]+/_push`).ReplaceAll(text, []byte(node+"/_push"))
		err = os.WriteFile(file, text, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if found := l.pushFindings(); len(found) != 1 || found[0].State != doctor.Fail {
		t.Errorf("doctor says %+v about an old entry, want one failure", found)
	} else {
		command := strings.TrimPrefix(found[0].Mend, "sudo ")
		tool.New(t, "sh", "-ec").Must(command)
	}
	if found := l.pushFindings(); len(found) > 0 {
		t.Errorf("doctor says %+v after its fix", found)
	}
	wantPushes("3", l.registries...)

	own.fail(t, registryOutage{verdict: "reject with tcp reset"})
	if out, err := push(own.host + "/org/app:4"); err == nil {
		t.Errorf("a push succeeds while port 443 is closed: %s", out)
	}
	if n := plainRequests.Load(); n > 0 {
		t.Errorf("%d requests went to port 80", n)
	}
}

// pushFindings returns what doctor says about pushes.
func (l teamLab) pushFindings() (found []doctor.Line) {
	report, _ := l.dockchain.Try("doctor", "-o", "jsonl") // other checks may fail in a sandbox
	for text := range strings.Lines(report) {
		var line doctor.Line
		if json.Unmarshal([]byte(text), &line) == nil && line.Check == "setup" && strings.Contains(line.Text, "push") {
			found = append(found, line)
		}
	}
	return found
}

// countRequests answers plain HTTP with 404 at addrs, and counts the requests.
func countRequests(t *testing.T, addrs ...string) *atomic.Int64 {
	var n atomic.Int64
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.Add(1)
		http.NotFound(w, r)
	})}
	t.Cleanup(func() { _ = server.Close() })
	for _, addr := range addrs {
		listener, err := net.Listen("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(listener) }()
	}
	return &n
}
