package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/api/podcheck"
)

func TestWhoNeedsPeers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		Facts
		want int
	}{
		"a lone cache":       {Facts{Running: true, Status: api.Status{Site: &api.SiteStatus{}}}, 0},
		"an author":          {Facts{Running: true, Publishes: true}, 1},
		"a follower":         {Facts{Running: true, Follows: true}, 1},
		"a member":           {Facts{Running: true, Status: api.Status{Site: &api.SiteStatus{Name: "office"}}}, 1},
		"a stopped author":   {Facts{Publishes: true}, 0},
		"a connected author": {Facts{Running: true, Publishes: true, Status: api.Status{Peers: 1}}, 0},
	} {
		if got := Problems(c.Facts); len(got) != c.want || c.want > 0 && got[0].State != health.Warn {
			t.Errorf("%s has %+v", name, got)
		}
	}
}

func TestEachFaultIsOneProblem(t *testing.T) {
	t.Parallel()
	for want, fault := range map[string]func(*Facts){
		"guests fail":             func(f *Facts) { f.Status.Guests = &api.GuestsStatus{Problem: "port in use"} },
		"site warn no other node": func(f *Facts) { f.Status.Site.Members = 0 },
		"have another secret":     func(f *Facts) { f.Status.Site.Differ = []string{"peer"} },
		"author fail":             func(f *Facts) { f.Author.Frozen = "two histories" },
		"keeper fail":             func(f *Facts) { f.Status.Keeper = &api.KeeperStatus{Images: 2, Missing: 1} },
		"names warn":              func(f *Facts) { f.Claims = []api.OwnClaim{{Name: "example.org"}} },
		"30 images here":          func(f *Facts) { f.Status.Revoked = make([]api.RevokedImage, 30) },
		"readers warn":            func(f *Facts) { f.Status.MissingKeys = []string{"bob"} },
		"journal warn":            func(f *Facts) { f.Status.JournalCopies = []api.JournalCopy{{}, {Wrong: "changed"}} },
		"members warn acme: damaged": func(f *Facts) {
			f.Networks = []api.Network{{}, {Name: "acme", Private: true, State: "broken", Reason: "damaged"}}
		},
		"warn 4 of your releases are not on this disk: me/a:4, me/a:3, me/a:2 and 1 more": func(f *Facts) {
			f.Status.MissingReleases = &api.MissingReleases{Count: 4, Refs: []string{"me/a:4", "me/a:3", "me/a:2", "me/a:1"}}
		},
		"the chart's value quota": func(f *Facts) {
			f.Status.Problems, f.Status.Pod = []health.CacheProblem{{Check: "disk"}}, &podcheck.Report{Ready: true}
		},
		"in between open ports.peers": func(f *Facts) { f.Status.Peers, f.Status.Pod = 0, &podcheck.Report{} },
		"fail pulls on a": func(f *Facts) {
			f.Status.Pod = &podcheck.Report{Machine: "a", Problems: []podcheck.Problem{{Kind: podcheck.Ignored, Fix: "fix"}}}
		},
	} {
		f := Facts{Running: true, Author: &api.AuthorStatus{CanSign: true}, Now: time.Unix(3600, 0)}
		f.Status = api.Status{Peers: 1, Site: &api.SiteStatus{Name: "office", Members: 1, Since: new(time.Unix(0, 0))}}
		fault(&f)
		for _, by := range []string{"the node", "a command"} {
			f.Status.Problems = Problems(f)
			if got := f.Status.Problems; len(got) != 1 || got[0].Fix == "" || !strings.Contains(fmt.Sprint(got), want) {
				t.Errorf("%s finds %v, want %q", by, got, want)
			}
		}
	}
}
