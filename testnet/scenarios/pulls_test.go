package scenarios

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Each client pull gets its own record. An aborted pull counts as failed even though the download continues, and shows
// where the time went.
func TestPullsAreRows(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 3 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 1400, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 1).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		layer := name + "/blobs/" + fixture.LayerOfSize(t, l, size).String()
		o.Throttle(1 << 20)
		p.Get(name+"/manifests/1.0", size)
		p.Get(layer, 1000)
		rows := func(want ...string) {
			t.Helper()
			testnet.AwaitNil(t, fmt.Sprint("the rows to be ", want), func() error {
				list, err := p.Node.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{})
				if err != nil {
					return err
				}
				var got []string
				for _, r := range list {
					got = append(got, r.State)
					if r.Name != name+":1.0" {
						t.Errorf("a pull is called %s", r.Name)
					}
				}
				if strings.Join(got, " ") != strings.Join(want, " ") {
					return fmt.Errorf("they are %+v", list)
				}
				return nil
			})
		}
		rows(api.PullFailed)
		testnet.AwaitNil(t, "the layer to arrive", func() error {
			if !p.Has(fixture.LayerOfSize(t, l, size)) {
				return fmt.Errorf("it is not here")
			}
			return nil
		})
		rows(api.PullFailed)
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return r.FromUpstream > size && strings.Contains(r.Why, "the client left") && strings.Contains(r.Why, "the registry gave")
		})
		p.Get(name+"/manifests/1.0", size)
		if n, _ := p.Get(layer, size); n != size {
			t.Errorf("%d bytes of the layer came", n)
		}
		rows(api.PullDone, api.PullFailed)
	})
}

// names are the metrics that a text is about.
func names(text string) (all []string) {
	for _, name := range regexp.MustCompile(`dockchain_[a-z_]+`).FindAllString(text, -1) {
		all = append(all, strings.TrimSuffix(name, "_bucket"))
	}
	return all
}

// The metrics listener serves only metrics, without image names, and has every metric that the dashboard and alerts
// use.
func TestMetricsAlone(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 1410, Layers: []int64{5000}}.Lay(t)
		o.Push(l, "1.0")
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("RateLimit-Limit", "100;w=21600")
				w.Header().Set("RateLimit-Remaining", "17;w=21600")
				return false
			}
		})
		pod := t.TempDir()
		if err := os.WriteFile(filepath.Join(pod, podcheck.ReportFile), []byte(`{"problems": [{}]}`), 0o600); err != nil {
			t.Fatal(err)
		}
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
			cfg.Metrics, cfg.Upstream.MachineDir = "127.0.0.1:0", pod
		}).Start()
		p := fixture.NewPuller(t, net.Node(0))
		p.Get(o.Host+"/org/app/manifests/1.0", 1<<20)
		at := "http://" + p.Node.Addresses().Metrics
		for _, path := range []string{"/", "/api/v1/status", "/healthz", "/v2/", "/metrics/x"} {
			res, err := http.Get(at + path)
			if err != nil {
				t.Fatal(err)
			}
			if res.Body.Close(); res.StatusCode != http.StatusNotFound {
				t.Errorf("%s: %s", path, res.Status)
			}
		}
		res, err := http.Get(at + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		b, err := io.ReadAll(res.Body)
		if err != nil {
			t.Fatal(err)
		}
		scraped := string(b)
		if !strings.Contains(scraped, `dockchain_rate_limit_remaining{registry="`+o.Host+`"} 17`) {
			t.Error("the rate limit of the registry is missing")
		}
		token, err := os.ReadFile(filepath.Join(p.Node.Home(), "api.token"))
		if err != nil {
			t.Fatal(err)
		}
		for _, secret := range []string{"org/app", strings.TrimSpace(string(token)), p.Node.Home()} {
			if strings.Contains(scraped, secret) {
				t.Errorf("the metrics have %s", secret)
			}
		}
		for _, file := range []string{"../../docs/grafana.json", "../../docs/alerts.yml"} {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(file, ".json") && !json.Valid(text) {
				t.Errorf("%s is no JSON", file)
			}
			used := names(string(text))
			if len(used) < 5 {
				t.Errorf("%s uses %v", file, used)
			}
			for _, name := range used {
				if !strings.Contains(scraped, "# TYPE "+name+" ") {
					t.Errorf("%s uses %s, which there is not", file, name)
				}
			}
		}
	})
}

// A site member reports the pulls of all nodes in its site.
func TestSiteShowsPulls(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		secret := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(secret, []byte("another secret of this test alone\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 1420, Layers: []int64{5000}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
			if i < 2 {
				cfg.Site = site.Config{Name: "office", SecretFile: secret, Machine: fmt.Sprint("machine-", i)}
			}
		}).Start().Connect()
		for _, n := range net.Nodes() {
			fixture.NewPuller(t, n).Get(o.Host+"/org/app/manifests/1.0", 1<<20)
		}
		site := net.Node(0).Primary().Site
		testnet.AwaitNil(t, "the pulls of both members", func() error {
			list, silent, err := site.SitePulls(t.Context(), api.PullsRequest{})
			if err != nil || len(list) != 2 || len(silent) != 0 || list[0].Member == list[1].Member {
				return fmt.Errorf("%+v, %+v, %w", list, silent, err)
			}
			return nil
		})
		sums, _, err := site.SiteFigures(t.Context(), api.FiguresRequest{})
		if err != nil || len(sums) != 1 || sums[0].Pulls != 2 {
			t.Errorf("the figures are %+v, %v", sums, err)
		}
		net.Node(1).Stop()
		testnet.AwaitNil(t, "the one that stopped to be named", func() error {
			all, err := site.SiteMembers(t.Context())
			if err != nil || len(all) != 2 || !all[1].Silent || all[1].Name != "machine-1" || all[0].Name != "machine-0" {
				return fmt.Errorf("%+v, %w", all, err)
			}
			return nil
		})
	})
}
