package cache

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// backUp returns a function that replaces the data of a machine with the server's present data, and leaves it stopped.
func (x *team) backUp() (restore func(*world.Member)) {
	var archive bytes.Buffer
	x.must(nil, x.server.Node.Primary().Backup(x.t.Context(), &archive, api.AllImages))
	return func(m *world.Member) {
		m.LoseData()
		x.must(datadir.Restore(x.t.Context(), &archive, m.Config.Home, false, slog.New(slog.DiscardHandler)))
	}
}

// clone returns a stopped machine with a copy of m's disk.
func (x *team) clone(m *world.Member) *world.Member {
	clone := x.w.Site(1, world.NoSecret)[0]
	clone.LoseData()
	m.Stop()
	x.must(nil, os.Rename(damagetest.Copy(x.t, m.Config.Home), clone.Config.Home))
	m.Config.Bootstrap = nil // or it would dial the clone
	m.Start()
	return clone
}

func TestBackupNamesLossOfReplacedRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		earlier := x.publish(x.laptop, "app:1", x.image(5000))
		x.publish(x.laptop, "app:1", x.image(6000))
		x.laptop.Stop()
		for d, size := range earlier.Blobs {
			if size == 5000 {
				x.server.Corrupt(d)
			}
		}
		x.backUp()
		x.server.Restart()
		time.Sleep(time.Hour)
		x.must(x.server.API().Collect(t.Context(), api.CollectRequest{}, nil))
		lost, err := x.server.API().LostBlobs(t.Context())
		if err != nil || lost.Count != 1 || !strings.Contains(fmt.Sprint(lost), "/app@sha256:") { // app:1 is intact
			t.Errorf("lost are %+v, %v", lost, err)
		}
		x.must(x.server.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0))}, nil))
		if lost, err := x.server.API().LostBlobs(t.Context()); err != nil || lost.Count != 0 {
			t.Errorf("when space is needed, the keeper still has the rest of %+v, %v", lost, err)
		}
	})
}

func TestRestoredKeeperWaitsForConfirmation(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(0)
		job := x.w.Job(x.laptop.CIKey())
		first := x.publish(job, "app:1", x.image(100))
		x.backUp()(x.server)
		x.server.Start()
		x.server.Pull(first.Image.Name).WantImage(first.Image)

		x.must(x.laptop.API().RotateKeys(t.Context()))
		job = x.w.Job(x.laptop.CIKey())
		_, err := job.API().Sync(t.Context(), api.SyncRequest{NobodyElse: true})
		x.wantError(err, "cannot confirm")
		x.wantError(job.StartPublish("app:2", x.image(100)).Wait().Err, "restore --nobody-else")
		x.must(x.laptop.API().Sync(t.Context(), api.SyncRequest{NobodyElse: true}))
		x.server.Restart()
		x.publish(job, "app:2", x.image(100))
	})
}

func TestPresumedKeeperFailsNoCheck(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.publish(x.laptop, "app:1", x.image(100))
		x.laptop.Stop()
		for _, step := range []struct{ node, files, want string }{
			{"keeper", "active migrated", "fail fail "}, // as 1d45a4f leaves them
			{"node that an upgrade took for a keeper", "active migrated presumed", "warn warn "},
			{"follower", "migrated", ""},
		} {
			dir := filepath.Join(x.server.Config.Home, "keeper")
			x.must(nil, errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)))
			for name := range strings.FieldsSeq(step.files) {
				x.must(nil, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
			}
			var archive bytes.Buffer
			x.must(nil, x.server.Node.Primary().Backup(t.Context(), &archive, api.NoImages))
			x.server.LoseData()
			x.must(datadir.Restore(t.Context(), &archive, x.server.Config.Home, false, slog.New(slog.DiscardHandler)))
			x.server.Start()
			s, err := x.server.API().Status(t.Context())
			got := ""
			for _, p := range s.Problems {
				if p.Check == "keeper" {
					got += string(p.State) + " "
				}
			}
			if err != nil || got != step.want {
				t.Errorf("a restored %s reports %q, %v; want %q", step.node, got, err, step.want)
			}
		}
	})
}

func TestSoleSignerConfirmsRestoredKeeper(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.publish(x.laptop, "app:1", x.image(100))
		restore := x.backUp()
		x.publish(x.laptop, "app:2", x.image(100))
		restore(x.server)
		x.server.Start()
		x.publish(x.laptop, "app:3", x.image(100))
	})
}

func TestRevertedKeeperAsksPeersFirst(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(0)
		key := x.laptop.CIKey()
		x.publish(x.laptop, "app:1", x.image(100))
		snapshot := x.clone(x.server)
		last := x.publish(x.laptop, "app:2", x.image(100))
		x.server.Stop()
		x.server.Config.Home, x.server.Config.Bootstrap = snapshot.Config.Home, x.laptop.Config.Peer
		time.AfterFunc(2*time.Second, x.laptop.Freeze())
		x.server.Start()
		if p := x.publish(x.w.Job(key), "app:3", x.image(100)); p.Entry <= last.Entry {
			t.Errorf("entry %d was signed twice", p.Entry)
		}
	})
}

func TestKeeperWithNewPeerID(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t).alsoWithProofs(0)
		key := x.laptop.CIKey()
		link := x.publish(x.laptop, "app:1", x.image(100)).Magnet
		x.laptop.Stop()
		x.server.Stop()
		x.must(nil, os.Remove(filepath.Join(x.server.Config.Home, "peer.key")))
		x.server.Start()
		stranger := x.w.Site(1, world.NoSecret, func(cfg *node.Config) { cfg.Bootstrap = nil })[0]
		x.must(stranger.API().Fetch(t.Context(), api.FetchRequest{Target: link}, nil))
		x.wantError(x.w.Job(key).StartPublish("app:2", x.image(100)).Wait().Err, "has another peer id")
	})
}

func TestCloneWhoseOnlyPeerIsItsOriginal(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ isKeeper, namesID bool }{
		"follower": {}, "address with id": {namesID: true}, "keeper": {isKeeper: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				if c.isKeeper {
					x.laptop.CIKey()
				}
				x.laptop.Stop()
				id, clone := x.server.Node.Primary().Host.ID(), x.clone(x.server)
				clone.Config.Bootstrap = x.server.Config.Peer
				if c.namesID {
					clone.Config.Bootstrap = x.server.Node.Addresses().Peer
				}
				clone.Start()
				clone.Supervise(time.Minute)
				retired, _ := filepath.Glob(filepath.Join(clone.Config.Home, "peer.key.retired-*"))
				if got := clone.Node.Primary().Host.ID(); (got == id) != c.isKeeper || (len(retired) == 0) != c.isKeeper {
					t.Errorf("%s became %s; renamed keys: %v", id, got, retired)
				}
			})
		})
	}
}
