package scenarios

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Bob's copy of the log has the image only under a revoked name.
func TestLinkIsNewerThanStoredLog(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect()
		alice, bob := net.Node(0), net.Node(1)
		old := alice.Publish("app:rc", fixture.TinyImage(1))
		bob.Fetch(old.Magnet)
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:rc"}); err != nil {
			t.Fatal(err)
		}
		fixture.AwaitSameLog(t, old.Author, 3, bob)
		bob.Stop()
		link := alice.Publish("app:1", fixture.TinyImage(1)).Magnet
		if got := bob.Start().Fetch(link); got.Ref != old.Author+"/app:1" {
			t.Errorf("the link gives %s", got.Ref)
		}
		bob.Refuses(old.Magnet, ledger.RuleUnrevoked)
	})
}

func TestStrangerImitatesAuthorsName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect()
		alice, bob, eve := net.Node(0), net.Node(1), net.Node(2)
		genuine, copied := alice.Publish("redis:7", fixture.TinyImage(1)), eve.Publish("alice/redis:7", fixture.TinyImage(2))
		fixture.SetAlias(t, bob, alice, "alice")
		bob.AwaitSearch("redis", genuine.Digest)
		bob.AwaitSearch("redis", copied.Digest)
		for _, query := range []string{"alice/redis", "Alice/redis:7", bob.Addresses().Registry + "/alice/redis:7", "alice"} {
			if got := bob.Search(query); len(got) != 2 || got[0].Ref != "alice/redis:7" || got[1].LooksLike != "alice/redis" {
				t.Errorf("%s finds %+v", query, got)
			}
		}
		file := filepath.Join(t.TempDir(), "image.tar")
		bob.FetchTo(copied.Magnet, "docker-archive:"+file)
		if got := nameInArchive(t, file); got != copied.Author+"/alice/redis:7" {
			t.Errorf("the stranger's image is exported as %s", got)
		}
	})
}

// nameInArchive returns the name under which Docker would load an archive.
func nameInArchive(t testing.TB, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	for archive := tar.NewReader(bytes.NewReader(b)); err == nil; {
		var header *tar.Header
		if header, err = archive.Next(); err != nil || header.Name != "manifest.json" {
			continue
		}
		var images [1]struct{ RepoTags []string }
		if err = json.NewDecoder(archive).Decode(&images); err == nil {
			return strings.Join(images[0].RepoTags, " ")
		}
	}
	t.Fatal(err)
	return ""
}

func TestStrangersRevocationOfCopyMarksNothing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect()
		alice, bob, eve := net.Node(0), net.Node(1), net.Node(2)
		bob.Fetch(alice.Publish("app:1", fixture.TinyImage(1)).Magnet)
		copied := eve.Publish("spam:1", fixture.TinyImage(1))
		if _, err := eve.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/spam:1"}); err != nil {
			t.Fatal(err)
		}
		fixture.AwaitSameLog(t, copied.Author, 3, alice, bob)
		synctest.Wait()
		for n, want := range map[*testnet.Node]int{alice: 0, bob: 0, eve: 1} {
			if status, err := fixture.APIOf(n).Status(t.Context()); err != nil || len(status.Revoked) != want {
				t.Errorf("%s lists %v as revoked: %v", n, status.Revoked, err)
			}
		}
		net.Add().Refuses(copied.Magnet, ledger.RuleUnrevoked)
	})
}
