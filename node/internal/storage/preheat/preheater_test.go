package preheat

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/cache/site"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/nodetest"
	"github.com/dockchains/dockchain/node/internal/storage/retention"
	"github.com/dockchains/dockchain/node/internal/transfers"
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

func (s *fakeSite) SiteMembers(context.Context) ([]site.MemberStatus, error) {
	return []site.MemberStatus{
		{Member: site.Member{Name: "web-1", Peer: fakeNet{}.ID().String()}},
		{Member: site.Member{Name: "web-2", Peer: peer.ID("\x00\x05web-2").String()}}, // an identity multihash
	}, nil
}

func (s *fakeSite) QueryMember(ctx context.Context, _ peer.ID, _ string, req []byte) ([]byte, error) {
	return s.other.HandlePreheat(ctx, fakeNet{}.ID(), req)
}

// preheat runs the command on web-1. Both members download with n.fetcher.
func (n *testNode) preheat(ctx context.Context, s fakeSite, req Request) ([]Preheated, error) {
	deps := Deps{Net: fakeNet{}, Site: &s, Pulls: n.fetcher}
	self := New(deps, nodetest.DiscardLogger)
	s.other = New(deps, nodetest.DiscardLogger)
	n.t.Cleanup(self.Stop)
	n.t.Cleanup(s.other.Stop)
	return self.Preheat(ctx, req, func(transfers.Progress) {})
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
		fetches   int
		err       error
	}{
		"site":              {want: "web-1 done, web-2 done", fetches: 2},
		"--members":         {members: []string{"WEB-2"}, want: "web-2 done", fetches: 1},
		"left":              {site: fakeSite{left: true}, want: "web-1 done", fetches: 1},
		"left, but named":   {site: fakeSite{left: true, excludesUs: true}, members: []string{"web-2"}, want: "web-2 failed"},
		"unknown member":    {members: []string{"db-1"}, err: errdefs.ErrBadRequest},
		"opted out":         {site: fakeSite{optedOut: true}, want: "web-1 done, web-2 failed", fetches: 1},
		"no secret":         {site: fakeSite{noSecret: true}, want: "web-1 done, web-2 failed", fetches: 1},
		"not a member":      {site: fakeSite{excludesUs: true}, want: "web-1 done, web-2 failed", fetches: 1},
		"against the rules": {untrusted: true, want: "web-1 failed, web-2 failed", fetches: 2},
	} {
		runNode(t, name, retention.StorageConfig{}, func(t *testing.T, n *testNode) {
			n.fetcher.delay = 2 * idleTimeout // polling keeps the fetch alive
			img := n.release("alice/app:1")
			img.untrusted = tt.untrusted
			req := Request{Images: []string{img.name}, Site: tt.members == nil, Members: tt.members, Load: true}
			results, err := n.preheat(t.Context(), tt.site, req)
			expectError(t, err, tt.err)
			var got []string
			for _, r := range results {
				got = append(got, r.Name+" "+r.State)
			}
			expect(t, "results", strings.Join(got, ", "), tt.want)
			expect(t, "fetches", len(n.fetcher.attempts()), tt.fetches)
			for _, call := range n.fetcher.attempts() {
				expect(t, "yields to clients", call.background, true)
				expect(t, "loads into Docker", call.Load, true)
			}
		})
	}
}

// "Stopping the command also stops the members." Each fetches three images at a time.
func TestPreheatStops(t *testing.T) {
	t.Parallel()
	for count, active := range map[int]int64{1: 2, 5: 6} {
		runNode(t, fmt.Sprint(count, " images"), retention.StorageConfig{}, func(t *testing.T, n *testNode) {
			n.fetcher.delay = time.Hour
			req := Request{Site: true}
			for i := range count {
				req.Images = append(req.Images, fmt.Sprint("alice/app:", i))
			}
			stop := n.start(func(ctx context.Context) {
				_, err := n.preheat(ctx, fakeSite{}, req)
				expectError(t, err, context.Canceled)
			})
			expect(t, "active downloads", n.fetcher.active.Load(), active)
			stop()
			advance(2 * time.Second)
			expect(t, "active downloads after the stop", n.fetcher.active.Load(), 0)
		})
	}
}

func TestPreheatManyImages(t *testing.T) {
	t.Parallel()
	runNode(t, "more than are polled at once", retention.StorageConfig{}, func(t *testing.T, n *testNode) {
		req := Request{Site: true}
		for i := range 2*maxPolledImages + 1 {
			req.Images = append(req.Images, n.release(fmt.Sprint("alice/app:", i)).name)
		}
		results, err := n.preheat(t.Context(), fakeSite{}, req)
		expectError(t, err, nil)
		expect(t, "fetches", len(n.fetcher.attempts()), 2*len(req.Images))
		for _, r := range results {
			expect(t, r.Name+" "+r.Image, r.State, stateDone)
		}
	})
}
