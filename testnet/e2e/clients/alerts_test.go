//go:build e2e

package clients

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

const prometheusAddr = "127.0.0.1:9090" // in the sandbox

// Each alert of docs/alerts.yml is silent until its fault occurs on a node, and then fires in a real Prometheus.
func TestAlerts(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t, sandbox.Sid) {
		return
	}
	var ahead atomic.Int64
	advance := func(d time.Duration) { ahead.Add(int64(d)) }
	machineDir := t.TempDir()
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Metrics, cfg.Storage.Quota = "127.0.0.1:0", 1<<20
		cfg.Upstream.MachineDir = machineDir
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	}).Start().Node(0)
	registry := "http://" + n.Addresses().Registry + "/v2/"
	origin, layout := fixture.NewOrigin(t), testnet.Image{Seed: 6110, Layers: []int64{5000}}.Lay(t)
	origin.Push(layout, "1")
	blocked := testnet.Image{Seed: 6112, Layers: []int64{5000}}.Lay(t)
	origin.Push(blocked, "blocked")
	app := n.PublishLayout("app:1", layout)

	faults := []struct {
		alert string
		cause func()
	}{
		{"DockchainPullsSlow", func() {
			fixture.PullThrough(t, n, "me/app:1")
			for range 15 {
				advance(10 * time.Second)
				fixture.Get(t, registry+"me/app/blobs/"+fixture.LargestBlob(layout).String())
			}
			advance(time.Minute) // a pull counts once its client is idle
		}},
		{"DockchainPullsFail", func() {
			fixture.Get(t, registry+origin.Host+"/org/app/manifests/missing")
			advance(time.Minute)
		}},
		{"DockchainProblem", func() {
			origin.Set(func() {
				origin.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
					isBlob := strings.Contains(r.URL.Path, "/blobs/")
					if isBlob {
						http.Error(w, "<html>blocked</html>", http.StatusForbidden)
					}
					return isBlob
				}
			})
			for range 3 {
				fixture.Get(t, registry+origin.Host+"/org/app/manifests/blocked")
				fixture.Get(t, registry+origin.Host+"/org/app/blobs/"+fixture.LargestBlob(blocked).String())
				advance(time.Minute)
			}
		}},
		{"DockchainRateLimit", func() {
			origin.Set(func() {
				origin.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
					w.Header().Set("RateLimit-Limit", "100;w=21600")
					w.Header().Set("RateLimit-Remaining", "17;w=21600")
					return false
				}
			})
			fixture.PullThrough(t, n, origin.Host+"/org/app:1")
		}},
		{"DockchainRegistryAway", func() {
			origin.GoOffline()
			advance(time.Hour)
			fixture.PullThrough(t, n, origin.Host+"/org/app:1")
		}},
		{"DockchainRevokedImageRuns", func() { runAndRevoke(t, n, "me/app:1", app.Digest) }},
		{"DockchainDiskFull", func() {
			large := testnet.Image{Seed: 6111, Layers: []int64{2 << 20}}.Lay(t)
			if _, err := fixture.TryPublish(t, fixture.APIOf(n), "me/large:1", large); err == nil {
				t.Fatal("the node accepts an image beyond its quota")
			}
		}},
		{"DockchainBypassed", func() {
			const report = `{"problems": [{"kind": "ignored", "text": "containerd ignores the node", "fix": "restart it"}]}`
			if err := os.WriteFile(filepath.Join(machineDir, podcheck.ReportFile), []byte(report), 0o600); err != nil {
				t.Fatal(err)
			}
		}},
		{"DockchainDown", n.Stop},
	}
	rules, err := os.ReadFile(filepath.Join(testenv.ModulePath(), "docs", "alerts.yml"))
	if count := bytes.Count(rules, []byte("- alert:")); err != nil || count != len(faults) {
		t.Fatalf("alerts.yml has %d alerts, and %d are tested: %v", count, len(faults), err)
	}
	startPrometheus(t, regexp.MustCompile(`for: \d+m`).ReplaceAllString(string(rules), "for: 1s"), n.Addresses().Metrics)
	testnet.Await(t, "three scrapes", func() bool { return hasSeries(t, "count_over_time(dockchain_peers[1h]) >= 3") })
	for _, f := range faults {
		firing := fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing"}`, f.alert)
		if hasSeries(t, firing) {
			t.Errorf("%s fires before its fault", f.alert)
		}
		f.cause()
		testnet.Await(t, f.alert, func() bool { return hasSeries(t, firing) })
	}
}

// runAndRevoke records the start of a container in n's journal, and revokes its image.
func runAndRevoke(t *testing.T, n *testnet.Node, name, digest string) {
	t.Helper()
	err := n.Primary().Journal.Append(t.Context(), []runs.Event{{
		At: time.Now().UTC(), Kind: runs.Container, Action: runs.Start,
		ID: strings.Repeat("c", 64), Image: name, Digest: digest,
	}})
	if err == nil {
		_, err = fixture.APIOf(n).Revoke(t.Context(), api.RevokeRequest{Target: name})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func startPrometheus(t *testing.T, rules, target string) {
	t.Helper()
	cmd := exec.Command("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
		"--web.listen-address="+prometheusAddr)
	cmd.Dir = t.TempDir()
	config := fmt.Sprintf(`global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: [alerts.yml]
scrape_configs: [{job_name: dockchain, static_configs: [{targets: [%q]}]}]
`, target)
	for name, text := range map[string]string{"prometheus.yml": config, "alerts.yml": rules} {
		if err := os.WriteFile(filepath.Join(cmd.Dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sandbox.StartDaemon(t, cmd, func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", prometheusAddr)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// hasSeries reports whether a PromQL query has a result.
func hasSeries(t *testing.T, query string) bool {
	t.Helper()
	body, _ := fixture.Get(t, "http://"+prometheusAddr+"/api/v1/query?query="+url.QueryEscape(query))
	return bytes.Contains(body, []byte(`"metric"`))
}
