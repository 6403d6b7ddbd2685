package cache

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestOverviewOfAuthorAndKeeper(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		want := func(step, want string) {
			t.Helper()
			o := overviewOf(t, x.laptop, "")
			got := fmt.Sprintf("%d of %d", o.Publishing.Keeper.Has, o.Publishing.Releases)
			status, err := x.laptop.API().Status(t.Context())
			for _, p := range status.Problems {
				got += ", " + p.Check
			}
			if err != nil || got != want || len(o.Problems) != len(status.Problems) || o.Keeping != nil {
				t.Errorf("%s: got %q (%v) and %+v, want %q", step, got, err, o.Problems, want)
			}
		}
		img := x.image(100_000)
		x.publish(x.laptop, "app:1", img)
		x.publish(x.laptop, "app:latest", img)
		want("after publishing", "2 of 2")

		x.wantError(x.laptop.StartPublish("other:1", img).Wait().Err, "does not follow")
		k := overviewOf(t, x.server, "").Keeping
		if k.Images != 1 || k.Bytes/100_000 != 1 || k.Authors[0].Bytes != k.Bytes || len(k.Refusals) != 1 || !k.Refusals[0].Proved {
			t.Errorf("the keeper shows %+v", k)
		}

		x.publish(x.w.Job(x.laptop.CIKey()), "app:2", x.image(100))
		x.laptop.Restart()
		time.Sleep(time.Minute)
		want("after a job and a restart", "3 of 3")

		x.w.Partition(x.laptop)
		time.Sleep(2 * time.Minute)
		x.wantError(x.laptop.StartPublish("app:3", img).Wait().Err, "does not answer")
		want("alone", "3 of 3, own keeper, peers")
	})
}
