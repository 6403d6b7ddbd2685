package scenarios

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// destroyRecord overwrites the record key in the matching files of a stopped node.
func destroyRecord(t *sim.T, home, files, key string) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(home, "db", "records", files))
	for _, path := range paths {
		data, err := os.ReadFile(path)
		wantNoError(t, err)
		if at := bytes.Index(data, []byte(key)); at >= 0 {
			damagetest.Overwrite(t, path, int64(at), make([]byte, 64))
			return
		}
	}
	t.Fatalf("no file has %q", key)
}

func entryKey(author string, index uint64) string {
	return "ledger/leaf/" + author + "/" + string(binary.BigEndian.AppendUint64(nil, index))
}

// Alice's laptop has only the start of her log. That completes the keeper's copy, or else lacks a revocation.
func TestRepairedKeeperMeetsOlderLog(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.NoSecret)
		keeper := site[0]
		alice := site.Add(world.NoSecret, world.Keeper(keeper))
		keeper.Follow(alice, "*")
		id, revoked, key := alice.Author(), alice.Publish("app:1", 100), alice.CIKey()
		alice.Stop()
		job := w.Job(key)
		later := job.Publish("app:2", 100)
		wantNoError(t, onlyError(job.API().Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1", Reason: "bad"})))
		job.Stop()
		keeper.Stop()
		intact := keeper.Config.Home
		for _, lostEntry := range []uint64{2, 1} {
			keeper.Config.Home = damagetest.Copy(t, intact)
			destroyRecord(t, keeper.Config.Home, "*.vlog", entryKey(id, lostEntry))
			wantNoError(t, onlyError(node.Repair(keeper.Config, true, quietLog)))
			keeper.Start()
			alice.Start()
			time.Sleep(time.Minute)
			isComplete := len(nodeStatus(t, keeper).IncompleteLogs) == 0
			isServed := keeper.Skopeo().Pull(later.Name).Got(later)
			err := alice.StartPublish("app:3", later).Wait().Err
			if want := lostEntry == 1; isComplete != want || isServed != want || (err == nil) != want {
				t.Errorf("without entry %d: complete %v, served %v, publishing: %v", lostEntry, isComplete, isServed, err)
			}
			keeper.Skopeo().Pull(revoked.Name).WantNothing()
			keeper.Stop()
			alice.Stop()
		}
	})
}

func TestRepairedFounderDoubtsItsMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m := world.New(t).Site(1, world.NoSecret)[0]
		wantNoError(t, onlyError(m.API().AddNetwork(t.Context(), api.NetworkRequest{Name: "acme"})))
		m.Stop()
		damagetest.Apply(t, "zeroed", damagetest.Largest(t, m.Config.Home, "networks/acme/db/records/*.sst"))
		for _, accepts := range []bool{false, true} {
			reports, err := node.Repair(m.Config, accepts, quietLog)
			wantNoError(t, err)
			m.Start()
			_, err = m.API().In("acme").Status(t.Context())
			if !strings.Contains(fmt.Sprint(reports[1].Doubts), "removed member") || (err == nil) != accepts {
				t.Errorf("with --yes=%v: doubts %q, and the network: %v", accepts, reports[1].Doubts, err)
			}
			m.Stop()
		}
	})
}

func TestHealedCacheServesInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.NoSecret)
		m, author, app, release := site[0], site[1].Author(), w.Registry.Push("org/app:1", 1000), site[1].Publish("app:1", 100)
		m.Pull(app.Name).WantImage(app)
		wantNoError(t, onlyError(m.API().Fetch(t.Context(), api.FetchRequest{Target: release.Name}, nil)))
		site[1].Stop()
		m.Stop()
		destroyRecord(t, m.Config.Home, "*.vlog", entryKey(author, 1))
		w.Registry.Fail(503)
		m.Start()
		m.Pull(app.Name).WantImage(app)
		collectNow(t, m)
		if !m.Has(release) || !isPureCache(m) {
			t.Error("want the release's files, and a pure cache")
		}
	})
}

func TestBackupFillsHoleInNewestWrites(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.NoSecret)[0]
		cached, next := w.Registry.Push("org/app:1", 1000), w.Registry.Push("org/app:2", 1000)
		m.Pull(cached.Name).WantImage(cached)
		m.Push("team/app:1", cached)
		m.Restart()
		time.Sleep(time.Second)
		moved := m.Push("team/app:1", next)
		var backup bytes.Buffer
		wantNoError(t, m.Node.Primary().Backup(t.Context(), &backup, api.NoImages))
		m.Kill()
		destroyRecord(t, m.Config.Home, "*.mem", "registry/tag/team/app:1")
		wantNoError(t, onlyError(node.Repair(m.Config, true, quietLog)))
		_, _, err := node.Refill(m.Config, &backup, quietLog)
		wantNoError(t, err)
		w.Registry.Fail(503)
		m.Start()
		m.Pull(cached.Name).WantImage(cached)
		m.Skopeo().Pull(moved.Name).WantImage(moved)
	})
}
