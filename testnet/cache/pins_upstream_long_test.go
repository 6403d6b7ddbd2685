//go:build long

package cache

import (
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// preheat --site skips members that left, and names those that are silent.
func TestPreheatAfterMemberIsGone(t *testing.T) {
	for name, tt := range map[string]struct {
		event func(*world.Member)
		want  string
	}{
		"stopped":             {(*world.Member).Stop, "m0 done"},
		"restarted":           {(*world.Member).Restart, "m0 done, m1 done"},
		"killed":              {(*world.Member).Kill, "m0 done, m1 failed"},
		"frozen":              {func(m *world.Member) { time.AfterFunc(2*time.Minute, m.Freeze()) }, "m0 done, m1 failed"},
		"killed long ago":     {func(m *world.Member) { m.Kill(); time.Sleep(6 * time.Minute) }, "m0 done"},
		"killed and replaced": {func(m *world.Member) { m.Kill(); m.LoseData(); m.Start() }, "m0 done, m1 done"},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(2)
				time.Sleep(time.Second)
				tt.event(site[1])
				time.Sleep(20 * time.Second)
				req := api.PreheatRequest{Images: []string{w.Registry.Push("org/app:1", 1000).Name}, Site: true}
				all, err := site[0].API().Preheat(t.Context(), req, nil)
				var got []string
				for _, p := range all {
					got = append(got, p.Name+" "+p.State)
				}
				if err != nil || strings.Join(got, ", ") != tt.want {
					t.Errorf("got %+v, %v; want %s", all, err, tt.want)
				}
			})
		})
	}
}
