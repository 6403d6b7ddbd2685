package scenarios

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func revoke(t *sim.T, n *testnet.Node, target string) {
	t.Helper()
	if _, err := fixture.APIOf(n).Revoke(t.Context(), api.RevokeRequest{Target: target}); err != nil {
		t.Fatal(err)
	}
}

func TestExportKeepsNewerLogOfStick(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Start()
		alice, first, second := net.Node(0), "oci:"+t.TempDir(), "oci:"+t.TempDir()
		name := alice.Publish("app:1", fixture.TinyImage(1)).Author + "/app:1"
		exportStick(t, alice, first, name)
		revoke(t, alice, "me/app:1")
		exportStick(t, alice, second, name)
		alice.Stop()

		office := net.Add()
		importStick(t, office, first)
		exportStick(t, office, second, office.Publish("other:1", fixture.TinyImage(2)).Author+"/other:1")
		if v, err := fixture.APIOf(office).Verify(t.Context(), name, nil); err != nil || !v.Verdict.Accepted {
			t.Errorf("the export has taken in the stick's log: %+v, %v", v, err)
		}
		office.Stop()

		site := net.Add()
		importStick(t, site, first)
		importStick(t, site, second)
		if v, err := fixture.APIOf(site).Verify(t.Context(), name, nil); err == nil && v.Verdict.Accepted {
			t.Error("the site accepts the revoked release")
		}
	})
}

func TestStickCarriesWithdrawnEndorsement(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		alice, bob, office := net.Node(0), net.Node(1), net.Node(2)
		fixture.TrustAuthor(t, office, bob, "bob")
		p := alice.Publish("app:1", fixture.TinyImage(1))
		if _, err := fixture.APIOf(bob).Endorse(t.Context(), api.EndorseRequest{Target: p.Magnet}); err != nil {
			t.Fatal(err)
		}
		revoke(t, bob, p.Digest)
		fixture.AwaitLogApplied(t, office, bob)
		fixture.Trust(t, office, nil).Require(1, p.Author+"/app")
		got := exportStick(t, office, "oci:"+t.TempDir(), p.Author+"/app:1")
		if got.Images[0].Error == "" || len(got.Logs) != 2 {
			t.Errorf("the export has %+v, want a refused image and two logs", got)
		}
	})
}

func TestStickWithWrongContents(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, dir := testnet.New(t, 1).Start(), t.TempDir()
		name := net.Node(0).Publish("app:1", fixture.TinyImage(1)).Author + "/app:1"
		rewrite := func(old, changed string) {
			path := filepath.Join(dir, "dockchain.json")
			b, err := os.ReadFile(path)
			if err != nil || !strings.Contains(string(b), old) {
				t.Fatalf("%s lacks %s: %v", b, old, err)
			}
			if err := os.WriteFile(path, []byte(strings.Replace(string(b), old, changed, 1)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		exportStick(t, net.Node(0), "oci:"+dir, name)
		rewrite("{", "?")
		if got := exportStick(t, net.Node(0), "oci:"+dir, name); len(got.Warnings) != 1 {
			t.Errorf("the export onto a damaged stick warns %q", got.Warnings)
		}
		net.Node(0).Stop()

		rewrite(time.Now().UTC().Format(`"written":"2006`), `"written":"2999`)
		site := net.Add()
		importStick(t, site, "oci:"+dir)
		v, err := fixture.APIOf(site).Verify(t.Context(), name, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range v.Verdict.Reasons {
			if strings.Contains(r.Text, "2999-") {
				t.Errorf("the verdict says: %s", r.Text)
			}
		}
	})
}
