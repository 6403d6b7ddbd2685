package main

import (
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
)

func TestSearchDefaults(t *testing.T) {
	t.Parallel()
	for _, format := range formats() {
		for _, terminal := range []bool{false, true} {
			u := &ui{format: format, forceTTY: terminal}
			want := terminal && (format == formatTable || format == formatWide)
			req := searchOptions{}.request([]string{"app"}, u.isTableOnTerminal())
			if req.Group != want || req.Remote != want || req.Cached != want {
				t.Errorf("-o %s, terminal %v: %+v", format, terminal, req)
			}
		}
	}
	if (searchOptions{}).request([]string{" "}, true).Remote {
		t.Error("a list without a query asks index nodes")
	}
}

// fakeSearchClient has one local result, and a better one from an index node. It writes "SENT" to screen when it asks.
type fakeSearchClient struct {
	screen *strings.Builder
	state  string // "": the node has all logs, or is of an earlier release
	status api.Status
}

// onRequest is the state of a node that lacks only oversized logs, and has found the words elsewhere.
const onRequest = "on request"

func (c fakeSearchClient) BriefStatus(context.Context) (api.Status, error) { return c.status, nil }

func (c fakeSearchClient) CacheDetails(_ context.Context, names []string) ([]api.CacheDetails, error) {
	return make([]api.CacheDetails, len(names)), nil
}

func (c fakeSearchClient) SearchPage(_ context.Context, req api.SearchRequest) (api.SearchPage, error) {
	page := api.SearchPage{Results: []api.Found{{Ref: "me/apple:2", Signer: signerMe, OtherTags: 1}}}
	if c.state == onRequest {
		c.state = map[bool]string{true: api.RemoteAvailable}[req.Remote]
	}
	if c.state != "" {
		page.Remote = &api.RemoteSearch{State: c.state}
	}
	if req.Remote && c.state == api.RemoteAvailable {
		c.screen.WriteString("SENT\n")
		remote := api.Found{Ref: "x/app:9", Signer: signerUnknown, OtherTags: 8, Via: []string{"peer"}}
		page.Results, page.Remote.State = append([]api.Found{remote}, page.Results...), api.RemoteAnswered
	}
	page.Results = page.Results[req.Offset:]
	return page, nil
}

func TestPrintSearch(t *testing.T) {
	t.Parallel()
	const (
		local  = "me/apple:2  and 1 more tag\n  signed by you  0 B\n"
		remote = "x/app:9  and about 8 more tags\n  signed by a stranger  0 B  remote\n"
		asking = "asking index nodes: strangers see your query (turn off with --remote=false)\nSENT\n"
	)
	private := filled[api.Status]()
	private.Private.Name = "acme"
	for name, tt := range map[string]struct {
		state  string
		status api.Status
		offset int
		script bool
		flag   bool
		want   string
	}{
		"all logs":   {want: local},
		"settled":    {state: onRequest, want: local},
		"--remote":   {state: onRequest, flag: true, want: "SENT\n" + remote + local},
		"turned off": {state: api.RemoteOff, want: local},
		"first page": {state: api.RemoteAvailable, want: local + asking + remote},
		"later page": {state: api.RemoteAvailable, offset: 1, want: asking + local},
		"script":     {state: api.RemoteAvailable, script: true, want: "SENT\nx/app:9\nme/apple:2\n"},
		"private network": {
			state: api.RemoteAvailable, status: private,
			want: local + strings.Replace(asking, "strangers", "members of acme", 1) + remote,
		},
	} {
		var screen strings.Builder
		u := newUI(&screen, &screen)
		u.forceTTY = true
		if tt.script {
			u.format = formatName
		}
		c := fakeSearchClient{&screen, tt.state, tt.status}
		if _, err := printSearch(t.Context(), u, c, api.SearchRequest{Remote: true, Offset: tt.offset}, tt.flag); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(tt.want, screen.String()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestIncompleteSearchFailsOnlyWithRemoteFlag(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]string{
		api.RemoteAvailable:  "add --remote",
		api.RemoteOptional:   "add --remote",
		api.RemoteUnanswered: "no index node answered",
		api.RemoteOff:        "--remote-search",
		api.RemoteOffline:    "no node is running",
		api.RemoteWithheld:   "private names",
	} {
		for required, code := range map[bool]int{false: 0, true: 3} {
			var stderr strings.Builder
			u := newUI(nil, &stderr)
			err := reportCoverage(u, &api.RemoteSearch{State: state}, required)
			if err != nil {
				u.fail(err)
			}
			got := stderr.String()
			if exitCode(err) != code || !strings.Contains(got, "incomplete") || !strings.Contains(got, want) {
				t.Errorf("%s, --remote=%v: exit code %d, %q", state, required, exitCode(err), got)
			}
		}
	}
}

func TestSearchNotesMoreResults(t *testing.T) {
	t.Parallel()
	one := []api.Found{{Ref: "host:5000/app:1"}}
	for want, page := range map[string]api.SearchPage{
		"":                               {Results: append(one, api.Found{Ref: "host:5000/web:1"})},
		"1 of 2; for more: --offset 1\n": {Results: one, Total: 2},

		"index nodes have more matches; add words to narrow the search\n": {
			Results: one, Remote: &api.RemoteSearch{More: true},
		},
	} {
		var stderr strings.Builder
		noteMoreResults(newUI(nil, &stderr), api.SearchRequest{Group: true}, page)
		if got := stderr.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSearchRowsFitTheTerminal(t *testing.T) {
	t.Parallel()
	for n := range defaultWidth + 1 {
		f := api.Found{Ref: strings.Repeat("a", n), Description: strings.Repeat("b", n), OtherTags: 999, Via: []string{"p"}}
		for _, line := range searchTTYLines(&ui{}, []api.Found{f}) {
			if text := line.first + line.rest; displayWidth(text) > defaultWidth {
				t.Errorf("too wide: %s", text)
			}
		}
	}
}

func TestEmptySearchSaysThatNodeIsCatchingUp(t *testing.T) {
	t.Parallel()
	for isCatchingUp, want := range map[bool]string{false: "nothing matches", true: "no results yet: this node is still catching up"} {
		got := noMatchMessage(api.SearchRequest{Query: "app"}, api.Status{Network: "public"}, isCatchingUp)
		if !strings.HasPrefix(got, want) {
			t.Errorf("catching up %t: got %q, want %q", isCatchingUp, got, want)
		}
	}
}
