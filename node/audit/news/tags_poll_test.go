package news

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// addPostgres adds n Docker Hub images whose tags have since moved, and turns polling on.
func (f *fixture) addPostgres(n int) {
	f.cfg.From, f.registry.digest = FromAll, digest.FromString("new")
	for i := range n {
		names := []string{fmt.Sprint("postgres:", 17+i)}
		f.docker = append(f.docker, DockerImage{ID: digest.FromString("old"), Names: names, Pulled: true})
	}
}

// docs/monitoring.md: the node asks other registries whether your tags moved, unless --news is local or off. It asks
// nobody about authors' images.
func TestPolledTags(t *testing.T) {
	t.Parallel()
	moved := []string{"moved: postgres:17: its tag is another image"}
	for _, tt := range []struct {
		name     string
		setup    func(*fixture)
		requests int
		want     []string
	}{
		{"moved", func(*fixture) {}, 1, moved},
		{"unchanged", func(f *fixture) { f.registry.digest = f.docker[0].ID }, 1, nil},
		{"deleted", func(f *fixture) { f.registry.digest, f.registry.err = "", api.ErrRegistryNotFound }, 1, nil},
		{"local", func(f *fixture) { f.cfg.From = FromLocal }, 0, nil},
		{"off", func(f *fixture) { f.cfg.From = FromNone }, 0, nil},
		{"paused", func(f *fixture) { f.paused = true }, 0, nil},
		{"built locally", func(f *fixture) { f.docker[0].Pulled = false }, 0, nil},
		{"muted", func(f *fixture) {
			f.start()
			f.must(f.news.MuteNews(f.t.Context(), "postgres", true))
		}, 0, nil},
		{"author's image", func(f *fixture) {
			f.docker = nil
			f.pull(f.alice.release("app:1"))
		}, 0, nil},
		{"also released and revoked by a stranger", func(f *fixture) {
			f.docker[0].ID = f.alice.release("postgres:17").Digest
			f.alice.revoke("postgres:17")
		}, 1, moved},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			f.addPostgres(1)
			tt.setup(f)
			f.start()
			advance(time.Hour)
			if got := len(f.registry.recorded()); got != tt.requests {
				t.Errorf("registry got %d requests, want %d", got, tt.requests)
			}
			f.wantLines(tt.want...)
			f.start()
			f.wantLines(tt.want...)
		})
	}
}

// docs/monitoring.md: the node asks other registries every six hours.
func TestPollInterval(t *testing.T) {
	t.Parallel()
	for name, uptime := range map[string]time.Duration{"no restart": 2 * day, "hourly restarts": time.Hour} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			f.addPostgres(1)
			for range 2 * day / uptime {
				f.start()
				advance(uptime)
			}
			times := f.registry.recorded()
			if len(times) < 6 {
				t.Fatalf("registry got %d requests in two days, want at least 6", len(times))
			}
			for i, at := range times[1:] {
				// Jitter is up to an hour, and a restart adds up to 35 minutes.
				if gap := at.Sub(times[i]); gap < 5*time.Hour || gap > 7*time.Hour+35*time.Minute {
					t.Errorf("requests are %v apart, want about 6h", gap)
				}
			}
		})
	}
}

// A registry gets at most 100 requests a day, even across a restart, and one for each poll while it is down.
func TestPollBudget(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		tags int
		err  error
		want int // in two polls
	}{
		{"within budget", 3, nil, 6},
		{"over budget", 51, nil, 100},
		{"access denied", 3, api.ErrRegistryDenied, 6},
		{"registry down", 3, errors.New("connection refused"), 2},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			f.addPostgres(tt.tags)
			f.registry.err = tt.err
			for range 2 {
				f.start()
				advance(4 * time.Hour)
			}
			if got := len(f.registry.recorded()); got != tt.want {
				t.Errorf("registry got %d requests, want %d", got, tt.want)
			}
		})
	}
}

// The members of a site share their leader's request, and fall back to the registry if the leader refuses.
func TestPollThroughSite(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name       string
		self       peer.ID
		leaderFrom string
		want       [2]int // requests by the leader and by this node
	}{
		{"member", "member", FromAll, [2]int{1, 0}},
		{"not a member", "stranger", FromAll, [2]int{1, 1}},
		{"leader does not poll", "member", FromLocal, [2]int{0, 1}},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			leader := newFixture(t)
			leader.addPostgres(1)
			leader.cfg.From = tt.leaderFrom
			leader.start()
			f.addPostgres(1)
			f.site = fakeSite{self: tt.self, leader: leader.news}
			f.start()
			advance(time.Hour)
			if got := [2]int{len(leader.registry.recorded()), len(f.registry.recorded())}; got != tt.want {
				t.Errorf("requests by leader and node = %v, want %v", got, tt.want)
			}
			f.wantLines("moved: postgres:17")
		})
	}
}
