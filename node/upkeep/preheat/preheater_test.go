package preheat

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// The rules tested here are in mirrors.md, "Preheat: images before a rollout".

// fakeSite has this node, web-1, and one other member, web-2. The flags describe web-2.
type fakeSite struct {
	noSecret, optedOut, excludesUs, left bool

	other *Preheater
}

func (s *fakeSite) HasSecret() bool       { return !s.noSecret }
func (s *fakeSite) AcceptsPreheats() bool { return !s.optedOut }
func (s *fakeSite) HasLeft(peer.ID) bool  { return s.left }
func (s *fakeSite) IsMember(peer.ID) bool { return !s.excludesUs }

func (s *fakeSite) SiteMembers(context.Context) ([]api.MemberStatus, error) {
	return []api.MemberStatus{
		{SiteMember: api.SiteMember{Name: "web-1", Peer: fakeNet{}.ID().String()}},
		{SiteMember: api.SiteMember{Name: "web-2", Peer: peer.ID("\x00\x05web-2").String()}}, // an identity multihash
	}, nil
}

func (s *fakeSite) QueryMember(ctx context.Context, _ peer.ID, _ string, req []byte) ([]byte, error) {
	return s.other.HandlePreheat(ctx, fakeNet{}.ID(), req)
}

type fakeNet struct{ peers.Network }

func (fakeNet) ID() peer.ID { return "self" }

// fakePulls counts downloads.
type fakePulls struct {
	delay time.Duration // how long a download takes
	err   error         // how it ends

	started, active, inBackground, withLoad atomic.Int64
}

func (f *fakePulls) Fetch(ctx context.Context, req api.FetchRequest, _ pull.Options) (api.Fetched, error) {
	f.started.Add(1)
	if transfers.IsBackground(ctx) {
		f.inBackground.Add(1)
	}
	if req.Load {
		f.withLoad.Add(1)
	}
	f.active.Add(1)
	defer f.active.Add(-1)
	if !retry.Sleep(ctx, f.delay) {
		return api.Fetched{}, ctx.Err()
	}
	return api.Fetched{Digest: digest.FromString(req.Target).String(), Size: 1000}, f.err
}

// run runs a parallel subtest in a synctest bubble.
func run(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, test)
	})
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s = %v, want %v", what, got, want)
	}
}

func expectError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("error = %v, want %v", got, want)
	}
}

// preheat runs the command on web-1. Both members download with pulls.
func preheat(ctx context.Context, t *testing.T, pulls *fakePulls, s fakeSite, req api.PreheatRequest) ([]api.Preheated, error) {
	deps := Deps{Net: fakeNet{}, Site: &s, Pulls: pulls}
	self := New(deps, authortest.DiscardLogger)
	s.other = New(deps, authortest.DiscardLogger)
	t.Cleanup(self.Stop)
	t.Cleanup(s.other.Stop)
	return self.Preheat(ctx, req, func(api.Progress) {})
}

// All members fetch the image, or those that --members names, by their own rules and after the pulls of clients.
// Only nodes in a site with a secret take part, and --accept-preheat=false opts out.
func TestPreheat(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		site      fakeSite
		members   []string
		untrusted bool
		want      string
		fetches   int64
		err       error
	}{
		"site":              {want: "web-1 done, web-2 done", fetches: 2},
		"--members":         {members: []string{"WEB-2"}, want: "web-2 done", fetches: 1},
		"left":              {site: fakeSite{left: true}, want: "web-1 done", fetches: 1},
		"left, but named":   {site: fakeSite{left: true, excludesUs: true}, members: []string{"web-2"}, want: "web-2 failed"},
		"unknown member":    {members: []string{"db-1"}, err: api.ErrBadRequest},
		"opted out":         {site: fakeSite{optedOut: true}, want: "web-1 done, web-2 failed", fetches: 1},
		"no secret":         {site: fakeSite{noSecret: true}, want: "web-1 done, web-2 failed", fetches: 1},
		"not a member":      {site: fakeSite{excludesUs: true}, want: "web-1 done, web-2 failed", fetches: 1},
		"against the rules": {untrusted: true, want: "web-1 failed, web-2 failed", fetches: 2},
	} {
		run(t, name, func(t *testing.T) {
			pulls := &fakePulls{delay: 2 * idleTimeout} // polling keeps the fetch alive
			if tt.untrusted {
				pulls.err = errors.New("no trusted signature")
			}
			req := api.PreheatRequest{Images: []string{"alice/app:1"}, Site: tt.members == nil, Members: tt.members, Load: true}
			results, err := preheat(t.Context(), t, pulls, tt.site, req)
			expectError(t, err, tt.err)
			var got []string
			for _, r := range results {
				got = append(got, r.Name+" "+r.State)
			}
			expect(t, "results", strings.Join(got, ", "), tt.want)
			expect(t, "fetches", pulls.started.Load(), tt.fetches)
			expect(t, "fetches that yield to clients", pulls.inBackground.Load(), tt.fetches)
			expect(t, "loads into Docker", pulls.withLoad.Load(), tt.fetches)
		})
	}
}

// "Stopping the command also stops the members." Each fetches three images at a time.
func TestPreheatStops(t *testing.T) {
	t.Parallel()
	for count, active := range map[int]int64{1: 2, 5: 6} {
		run(t, fmt.Sprint(count, " images"), func(t *testing.T) {
			pulls := &fakePulls{delay: time.Hour}
			req := api.PreheatRequest{Site: true}
			for i := range count {
				req.Images = append(req.Images, fmt.Sprint("alice/app:", i))
			}
			ctx, stop := context.WithCancel(t.Context())
			var command sync.WaitGroup
			command.Go(func() {
				_, err := preheat(ctx, t, pulls, fakeSite{}, req)
				expectError(t, err, context.Canceled)
			})
			synctest.Wait()
			expect(t, "active downloads", pulls.active.Load(), active)
			stop()
			command.Wait()
			time.Sleep(2 * time.Second)
			synctest.Wait()
			expect(t, "active downloads after the stop", pulls.active.Load(), 0)
		})
	}
}

func TestPreheatManyImages(t *testing.T) {
	t.Parallel()
	run(t, "more than are polled at once", func(t *testing.T) {
		pulls, req := &fakePulls{}, api.PreheatRequest{Site: true}
		for i := range 2*maxPolledImages + 1 {
			req.Images = append(req.Images, fmt.Sprint("alice/app:", i))
		}
		results, err := preheat(t.Context(), t, pulls, fakeSite{}, req)
		expectError(t, err, nil)
		expect(t, "fetches", pulls.started.Load(), int64(2*len(req.Images)))
		for _, r := range results {
			expect(t, r.Name+" "+r.Image, r.State, stateDone)
		}
	})
}
