package cache

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestKeeperStopsWithoutItsDisk(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x, log := newTeam(t), slog.New(slog.DiscardHandler)
		x.publish(x.laptop, "app:1", x.image(100))
		x.server.Stop()
		db := filepath.Join(x.server.Config.Home, "db")
		x.must(nil, os.RemoveAll(db))
		x.must(nil, os.Mkdir(db, 0o700))
		for range 2 {
			_, err := node.OpenOffline(x.server.Config, log)
			x.wantError(err, "may not be mounted")
		}
		if reports, err := node.Repair(x.server.Config, false, log); err != nil || !reports[0].Repaired {
			t.Fatalf("got %+v, %v", reports, err)
		}
		x.server.Start()
	})
}

func TestKeeperEvictsNothingForARefusedName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 200_000
		x := newTeam(t, world.Quota(2*size+size/2))
		old := x.publish(x.laptop, "app:1", x.image(size)).Image
		x.publish(x.laptop, "app:1", x.image(size))
		time.Sleep(time.Minute)
		req := api.PublishRequest{Source: "oci:" + x.image(size).Dir, As: "me/app:2", AlsoAs: []string{"me/other:2"}}
		_, err := x.laptop.API().Publish(t.Context(), req, nil)
		x.wantError(err, "does not follow you for other:2")
		if !x.server.Has(old) {
			t.Error("the replaced release is gone")
		}
	})
}

func TestJobListsUnpublishedPushes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.server.Follow(x.laptop, "prod:v*")
		job := x.w.Job(x.laptop.CIKey())
		prod, platform, lone := x.publishing(job, "prod"), fixture.RandomImage(t), fixture.RandomImage(t)
		signed, waiting := x.referrersTag(platform)+".sig", x.referrersTag(lone)+".sig"
		prod.write(signed, "first")
		prod.write(signed, "first", "second")
		x.must(nil, prod.push("v1", mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: platform})))
		prod.write(signed, "merged")
		prod.write(waiting, "first", "second") // the same manifest is released for another image
		index := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: lone})
		d, err := index.Digest()
		x.must(nil, err)
		x.must(nil, remote.Push(prod.repo.Digest(d.String()), index, prod.options...))
		local := x.cosignAt(job, "me/local")
		x.must(nil, local.push("contained", platform))
		x.must(nil, local.push("lone", lone))

		want := []string{"me/local:lone", "me/prod:" + waiting, "me/prod@" + d.String()}
		if got, err := job.API().Unpublished(t.Context()); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	})
}
