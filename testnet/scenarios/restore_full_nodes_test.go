package scenarios

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// outdatedCopies are the ways in which a stopped node returns to an earlier state of its log.
var outdatedCopies = map[string]func(home, backup string) error{
	"copied directory": replaceHome,
	"lost database":    func(home, _ string) error { return os.RemoveAll(filepath.Join(home, "db")) },
	"restored backup": func(home, backup string) error {
		return errors.Join(replaceHome(home, backup), os.Remove(filepath.Join(home, "peer.key")), authorkeys.In(home).MarkRestored())
	},
}

func replaceHome(home, backup string) error {
	return errors.Join(os.RemoveAll(home), os.Rename(backup, home))
}

// outdatedAuthor returns Alice, who is stopped and lacks her release newer. Only Bob has her log, and they do not meet
// by chance.
func outdatedAuthor(t *sim.T, how string) (alice, bob *world.Member, newer *world.Image) {
	t.Helper()
	w := world.New(t)
	fullMember(w, "public").Publish("filler:1", 100)
	alice = fullMember(w, "private")
	alice.Publish("app:1", 100)
	alice.Stop()
	home := alice.Config.Home
	backup := home + ".backup"
	err := os.CopyFS(backup, os.DirFS(home))
	err = errors.Join(err, filepath.WalkDir(backup, func(path string, _ fs.DirEntry, _ error) error {
		return os.Chmod(path, 0o700) // keys must be private
	}))
	if err != nil {
		t.Fatal(err)
	}
	alice.Start()
	bob = fullMember(w, "private")
	began := time.Now()
	newer = alice.Publish("app:2", 100)
	if took := time.Since(began); took > time.Second {
		t.Errorf("the first publish after an ordinary start took %v", took)
	}
	alice.Publish("tool:1", 100) // a single missing entry would come with the head
	bob.Skopeo().Pull(newer.Name).WantImage(newer)
	alice.Stop()
	time.Sleep(10 * time.Minute) // until Bob no longer dials her
	if err := outdatedCopies[how](home, backup); err != nil {
		t.Fatal(err)
	}
	return alice, bob, newer
}

func publishThird(t *sim.T, m *world.Member) (api.Published, error) {
	req := api.PublishRequest{Source: "oci:" + fixture.TinyImage(3).Lay(t).Dir, As: "me/app:3"}
	return m.Node.Primary().Actions.Images.Publish(t.Context(), req, nil)
}

func fetchThird(t *sim.T, m *world.Member, author string) error {
	_, err := m.Node.Primary().Fetch(t.Context(), api.FetchRequest{Target: author + "/app:3"}, nil)
	return err
}

// A laptop is offline while a copy of it signs, revokes and leaves. No node stores the log.
func TestSignerAsksAgainAfterBeingOffline(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := startWithoutLogSpace(t, 2)
		entry, alice := net.Node(0), net.Node(1)
		alice.Publish("app:1", fixture.TinyImage(1))
		time.Sleep(2 * time.Minute) // past the lookups that follow a start
		other, sender := alice.Steal(), net.Hostile()
		net.CutPeer(alice, sender.ID())
		net.Cut(alice, entry)
		other.Release(testnet.Invent("app", "2"))
		me := alice.Primary().Me
		revocation, err := other.Append(t.Context(), me.ID, []ledger.Key{me.Key}, &ledger.Revoke{Repo: "app", Tag: "2"})
		if err != nil {
			t.Fatal(err)
		}
		sender.Connect(entry).Gossip(revocation.Encode())
		time.Sleep(20 * time.Second) // until gossip has forgotten it
		net.Heal(alice, entry)
		alice.AwaitPeers(1)
		vouch := api.VouchRequest{Author: string(entry.Primary().Me.ID), Until: time.Now().Add(time.Hour)}
		if _, err := alice.Primary().Signer.Vouch(t.Context(), vouch); !errors.Is(err, api.ErrBehind) {
			t.Errorf("signing: %v", err)
		}
	})
}

// A job publishes, and its machine is destroyed. No other node has stored the entries. The next job signs the same image
// in their place, and nothing in the DHT blocks it or proves a fork.
func TestLostEntriesDoNotBlockTheAuthor(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := startWithoutLogSpace(t, 3)
		entry, job, bob := net.Node(0), net.Node(1), net.Node(2)
		job.Publish("app:1", fixture.TinyImage(1))
		job.Publish("app:2", fixture.TinyImage(2))
		time.Sleep(2 * time.Minute) // past the offers that follow a start
		job.Stop()
		if err := outdatedCopies["lost database"](job.Home(), ""); err != nil {
			t.Fatal(err)
		}
		job.Start().Connect(entry)
		again := job.Publish("app:1", fixture.TinyImage(1))
		bob.Fetch(again.Magnet)
		time.Sleep(time.Minute) // evidence would spread
		bob.Fetch(job.Publish("app:2", fixture.TinyImage(2)).Magnet)
	})
}
