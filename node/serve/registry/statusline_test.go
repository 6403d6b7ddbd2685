package registry

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/statusline"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// containerd sends a HEAD first and shows users only the status line, so that must have the reason.
func TestRefusedHeadTellsWhy(t *testing.T) {
	t.Parallel()
	x := &troubled{fakeServices: newFakeServices()}
	f := newFixture(t, withServices(x))
	reason := ledger.Reason{Rule: "trusted", Text: "ein Schlüssel fehlt\r\nX-Made-Up: 1\r\n\r\n" + strings.Repeat("é", 2*statusline.MaxReason)}
	x.pull = &api.RejectedError{Ref: "quay.io/org/app:1", Verdict: ledger.Verdict{Reasons: []ledger.Reason{reason}}}
	for name, url := range doors(f) {
		for range 2 { // the connection ends, and the next request has another one
			res, err := http.Head(url("manifests/1"))
			if err != nil {
				t.Fatal(err)
			}
			_ = res.Body.Close()
			if res.StatusCode != http.StatusForbidden || !strings.HasPrefix(res.Status, "403 Forbidden: ") || !strings.Contains(res.Status, "ein Schlüssel fehlt") ||
				len(res.Status) > statusline.MaxReason+50 || res.Header.Get("X-Made-Up") != "" || res.Header.Get("Docker-Distribution-Api-Version") == "" {
				t.Errorf("%s: %s, %v", name, res.Status, res.Header)
			}
		}
	}
}

// counting counts how often it was asked for what nobody has.
type counting struct {
	*fakeServices
	pulls atomic.Int64
}

func (c *counting) Pull(context.Context, transfers.PullRequest) (transfers.Pulled, error) {
	c.pulls.Add(1)
	return transfers.Pulled{}, fmt.Errorf("%w: nobody has it", api.ErrTimeout)
}

// docker sends a HEAD and then a GET. Only the HEAD waits for an unavailable image.
func TestFailedHeadIsCached(t *testing.T) {
	t.Parallel()
	x := &counting{fakeServices: newFakeServices()}
	f := newFixture(t, withServices(x))
	for i, step := range []struct {
		method string
		asked  int64
	}{{http.MethodHead, 1}, {http.MethodGet, 1}, {http.MethodGet, 2}, {http.MethodHead, 3}, {http.MethodHead, 4}, {http.MethodGet, 4}} {
		a := f.want(f.do(step.method, "/v2/quay.io/org/app/manifests/1", nil), http.StatusNotFound)
		if x.pulls.Load() != step.asked || step.method == http.MethodGet && !strings.Contains(string(a.body), "nobody has it") {
			t.Errorf("%d, %s: asked %d times, want %d: %s", i, step.method, x.pulls.Load(), step.asked, a.body)
		}
	}
}
