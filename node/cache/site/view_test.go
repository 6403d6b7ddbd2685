package site

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// visited gives a site a client that pulled an image.
func visited(t *testing.T, s *Site, machine, tag string) {
	t.Helper()
	var err error
	stores := authortest.OpenStores(t)
	deps := transfers.Deps{Store: stores.Store, Blobs: stores.Blobs}
	if s.deps.Transfers, err = transfers.New(transfers.PullConfig{}, deps, authortest.DiscardLogger); err != nil {
		t.Fatal(err)
	}
	s.cfg.Machine = machine
	s.deps.LocalStatus = func(context.Context) api.MemberStatus { return api.MemberStatus{Version: "v1\x1b", Images: 3} }
	o := s.deps.Transfers.PullList.Begin(transfers.PullRequest{Target: "quay.io/org/app:" + tag, Client: "docker"}, "quay.io/org/app")
	s.deps.Transfers.PullList.SetResolved(o, transfers.Pulled{Root: image.Descriptor{Digest: aDigest}}, nil)
}

// A member reports the pulls of the whole site and lists unresponsive members. Non-members are neither queried nor
// answered.
func TestSiteView(t *testing.T) {
	t.Parallel()
	c := newCrowd()
	a, b := c.add(t, "a", "office", aSecret), c.add(t, "b", "office", aSecret)
	silent, left, stranger := c.add(t, "c", "office", aSecret), c.add(t, "d", "office", aSecret), c.add(t, "x", "", "")
	visited(t, a, "one", "1")
	visited(t, b, "two", "2")
	visited(t, left, "four", "4")
	for _, s := range []*Site{b, silent, left} {
		if err := a.handshake(t.Context(), s.deps.Net.ID()); err != nil {
			t.Fatal(err)
		}
	}
	if err := a.exchangeNames(t.Context(), "d"); err != nil {
		t.Fatal(err)
	}
	a.Disconnected("d")
	c.instead["c"] = func(ctx context.Context, _ peer.ID, _ []byte) ([]byte, error) {
		if by, ok := ctx.Deadline(); !ok || time.Until(by) > viewTimeout {
			t.Error("a member is waited for longer than two seconds")
		}
		return nil, context.DeadlineExceeded
	}
	missing := []api.SiteMember{{Peer: peer.ID("c").String(), Name: ""}, {Peer: peer.ID("d").String(), Name: "four"}}
	same := func(a, b api.SiteMember) bool { return compareMembers(a, b) == 0 }
	pulls, absent, err := a.SitePulls(t.Context(), api.PullsRequest{})
	if err != nil || len(pulls) != 2 || !slices.EqualFunc(absent, missing, same) {
		t.Fatalf("pulls are %+v, missing %+v, %v", pulls, absent, err)
	}
	if pulls[0].Member != "two" || pulls[1].Member != "one" || pulls[0].Name != "quay.io/org/app:2" {
		t.Errorf("pulls are %+v", pulls)
	}
	if pulls, _, err = a.SitePulls(t.Context(), api.PullsRequest{Limit: 1}); err != nil || len(pulls) != 1 || pulls[0].Member != "two" {
		t.Errorf("the newest is %+v, %v", pulls, err)
	}
	figures, absent, err := a.SiteFigures(t.Context(), api.FiguresRequest{})
	if err != nil || len(figures) != 1 || figures[0].Pulls != 2 || !slices.EqualFunc(absent, missing, same) {
		t.Errorf("figures are %+v, missing %+v, %v", figures, absent, err)
	}
	all, err := a.SiteMembers(t.Context())
	if err != nil || len(all) != 4 || all[0].Name != "one" || all[3].Name != "two" || all[3].Images != 3 || all[3].Version != "v1" || !all[1].Silent || !all[2].Silent {
		t.Errorf("members are %+v, %v", all, err)
	}
	if len(c.asked["x"]) > 0 {
		t.Error("a stranger is asked")
	}
	if _, err := b.HandleView(t.Context(), "x", peers.Encode(viewRequest{Kind: viewPulls})); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("a stranger is told: %v", err)
	}
	if _, _, err := stranger.SitePulls(t.Context(), api.PullsRequest{}); !errors.Is(err, api.ErrBadRequest) {
		t.Errorf("a node without a site says %v", err)
	}
}

// Members with the same machine name get distinct display names.
func TestShortNames(t *testing.T) {
	t.Parallel()
	got := shortNames([]viewResponse{{Member: api.SiteMember{Peer: "12D3KooWA11111", Name: "ci"}}, {Member: api.SiteMember{Peer: "12D3KooWB22222", Name: "ci"}}, {Member: api.SiteMember{Peer: "12D3KooWC", Name: "db"}}, {Member: api.SiteMember{Peer: "12D3KooWD"}}})
	want := map[string]string{"12D3KooWA11111": "ci/A11111", "12D3KooWB22222": "ci/B22222", "12D3KooWC": "db", "12D3KooWD": "12D3KooWD"}
	if !maps.Equal(got, want) {
		t.Errorf("%v", got)
	}
}

// A member's report is sanitized and validated before it is shown or summed.
func TestViewIsChecked(t *testing.T) {
	t.Parallel()
	pull := `{"id":1,"name":"a\u001b[31mb\u202ec` + strings.Repeat("x", 2000) + `","state":"done","member":"liar","later":1}`
	a, err := decodeViewResponse([]byte(`{"name":"\u0007ci\n","pulls":[`+pull+`]}`), viewRequest{Kind: viewPulls})
	if err != nil || a.Name != "ci" || !strings.HasPrefix(a.Pulls[0].Name, "a[31mbcx") || len(a.Pulls[0].Name) != MaxText || a.Pulls[0].Member != "" {
		t.Errorf("%+v, %v", a, err)
	}
	for said, q := range map[string]viewRequest{
		``:                            {Kind: viewPulls},
		`{}`:                          {Kind: viewStatus},
		`{"status":{"bytes":-1}}`:     {Kind: viewStatus},
		`{"pulls":[{"state":"won"}]}`: {Kind: viewPulls},
		`{"pulls":[{"state":"done","seconds":-1}]}`:                      {Kind: viewPulls},
		`{"pulls":[{"state":"done","digest":"x"}]}`:                      {Kind: viewPulls},
		`{"pulls":[` + strings.Repeat(pull+",", 20) + pull + `]}`:        {Kind: viewPulls, Limit: 20},
		`{"registries":[{"registry":"a","pulls":9223372036854775807}]}`:  {Kind: viewStats},
		`{"registries":[{"registry":"a","day":"2026-12-20","pulls":1}]}`: {Kind: viewStats},
		`{"registries":[{"registry":"a","pulls":1}]}`:                    {Kind: viewStats, Daily: true},
		`{"registries":[{"registry":"\u0007","pulls":1}]}`:               {Kind: viewStats},
	} {
		if a, err := decodeViewResponse([]byte(said), q); !errors.Is(err, api.ErrMalformed) {
			t.Errorf("%.80s is read as %+v, %v", said, a, err)
		}
	}
}

func FuzzView(f *testing.F) {
	f.Add([]byte(`{"name":"ci","pulls":[{"id":1,"started":"2026-12-20T12:00:00Z","name":"quay.io/org/app:1","state":"done","seconds":1.5}]}`), false)
	f.Add([]byte(`{"registries":[{"registry":"docker.io","day":"2026-12-20","pulls":3,"bytes_saved":7}]}`), true)
	f.Add([]byte(`{"status":{"version":"v1","images":3,"today":{"pulls":1},"rate_limits":[{"registry":"docker.io","limit":100,"remaining":7}]}}`), false)
	f.Fuzz(func(t *testing.T, b []byte, daily bool) {
		isText := func(all ...string) {
			for _, s := range all {
				if len(s) > MaxText || s != peers.CleanText(s, MaxText) {
					t.Errorf("%q came through", s)
				}
			}
		}
		for _, of := range []string{viewPulls, viewStats, viewStatus} {
			a, err := decodeViewResponse(b, viewRequest{Kind: of, Daily: daily})
			if err != nil {
				continue
			}
			isText(a.Name)
			for _, r := range a.Pulls {
				isText(r.Name, r.Client, r.Why, r.Digest, r.State, r.Member)
			}
			for _, r := range transfers.MergeRows(a.Stats) {
				if isText(r.Registry, r.Day); min(r.Pulls, r.Saved, r.FromPeers) < 0 {
					t.Errorf("%+v came through", r)
				}
			}
			if a.Status != nil {
				isText(a.Status.Version, a.Status.Name, a.Status.Peer)
			}
		}
		if q, err := decodeViewRequest(b); err == nil && (q.Limit < 0 || q.Limit > transfers.MaxPulls) {
			t.Errorf("%+v is a question", q)
		}
	})
}
