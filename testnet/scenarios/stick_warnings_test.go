package scenarios

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func wantStickWarning(t testing.TB, res api.StickResult, text string, want bool) {
	t.Helper()
	if got := slices.ContainsFunc(res.Warnings, func(w string) bool { return strings.Contains(w, text) }); got != want {
		t.Errorf("the warnings are %q; want one with %q: %v", res.Warnings, text, want)
	}
}

func removeFromStick(t testing.TB, location, digest string) {
	t.Helper()
	path := filepath.Join(strings.TrimPrefix(location, "oci:"), "blobs", strings.Replace(digest, ":", "/", 1))
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

// importDamagedStick is importStick for a stick whose images may fail.
func importDamagedStick(t testing.TB, n *testnet.Node, location string) api.StickResult {
	t.Helper()
	res, err := fixture.APIOf(n).ImportStick(t.Context(), api.StickImportRequest{Source: location}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return res
}

// A tag's new release needs no warning if it is revoked, or if the stick has it and its import has failed.
func TestStickWarnsOfMovedTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Start()
		alice, first, second, damaged := net.Node(0), "oci:"+t.TempDir(), "oci:"+t.TempDir(), "oci:"+t.TempDir()
		alice.Publish("app:1", fixture.TinyImage(1))
		alice.Publish("other:1", fixture.TinyImage(2))
		exportStick(t, alice, first, "me/app:1")
		exportStick(t, alice, second, "me/app:1")
		moved := alice.Publish("app:1", fixture.TinyImage(3))
		wantStickWarning(t, exportStick(t, alice, second, "me/other:1"), "has moved", true)
		exportStick(t, alice, damaged, "me/app:1")
		removeFromStick(t, damaged, moved.Digest)
		revoke(t, alice, moved.Digest)
		wantStickWarning(t, exportStick(t, alice, second, "me/other:1"), "has moved", false)
		alice.Stop()

		site := net.Add()
		importStick(t, site, first)
		res := importDamagedStick(t, site, damaged)
		if len(res.Images) != 1 || res.Images[0].Error == "" {
			t.Errorf("the damaged stick gives %+v", res.Images)
		}
		wantStickWarning(t, res, "has moved", false)
	})
}

func TestStickWarnsOfUpstreamImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, net := fixture.NewOrigin(t), testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = -1 }).Start()
		name, older, newer := o.Host+"/org/app:stable", "oci:"+t.TempDir(), "oci:"+t.TempDir()
		old := fixture.TinyImage(1).Lay(t)
		o.Push(old, "stable")
		exportStick(t, net.Node(0), older, name)
		removeFromStick(t, older, old.Root.Digest.String())
		time.Sleep(time.Minute)
		o.Push(fixture.TinyImage(2).Lay(t), "stable")
		exportStick(t, net.Node(0), newer, name)
		net.Node(0).Stop()
		o.Server.Close()

		site := net.Add()
		wantStickWarning(t, importStick(t, site, newer), "clients get", false)
		wantStickWarning(t, importDamagedStick(t, site, older), "were not stored", true)

		fixture.AddNetwork(t, fixture.APIOf(site), api.NetworkRequest{Name: "acme"})
		res, err := fixture.APIOf(site).In("acme").ImportStick(t.Context(), api.StickImportRequest{Source: newer}, nil)
		if err != nil {
			t.Fatal(err)
		}
		wantStickWarning(t, wantWholeStick(t, res), "only as acme/"+name, true)
	})
}
