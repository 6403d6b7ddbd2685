package released_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/released"
)

// failingRequests lists, for data directories of 6e7a6d8, requests that their nodes refuse.
var failingRequests = map[string][]string{"a": {
	`GET /api/v1/show?ref=me/five:9`,
	`GET /api/v1/show?ref=nobody/app:1`,
	`GET /api/v1/show?ref=quay.io/org/uncached:1`,
	`GET /api/v1/show?ref=uncached`,
	`GET /api/v1/show?ref=a+b`,
	`GET /api/v1/show?ref=sha256:` + strings.Repeat("0", 64),
	`GET /api/v1/contents?ref=nobody/app:1`,
	`GET /api/v1/readme?ref=me/five:9`,
	`GET /api/v1/author?author=nobody`,
	`GET /api/v1/ledger/entry?author=me&index=999`,
	`GET /api/v1/ledger/prove?ref=me/five:9`,
	`GET /api/v1/repositories/no/such`,
	`GET /api/v1/stats/repositories/no/such`,
	`GET /api/v1/networks/none/members`,
	`POST /api/v1/fetch {"target":"me/ten:1"}`,
	`POST /api/v1/fetch {"target":"nobody/app:1"}`,
	`POST /api/v1/fetch {"target":"magnet:?xt=nothing"}`,
	`POST /api/v1/verify {"target":"nobody/app:1"}`,
	`POST /api/v1/pins {"target":"me/five:9","no_fetch":true}`,
	`POST /api/v1/revoke {"target":"me/five:9"}`,
	`POST /api/v1/author/recover {}`,
	`POST /api/v1/witness/policy {"text":"nonsense"}`,
	`PUT /api/v1/aliases/friend {"author":"no id"}`,
	`DELETE /api/v1/aliases/nobody`,
}, "b": {
	`POST /api/v1/fetch {"target":"maker/eight:1"}`,
	`POST /api/v1/revoke {"target":"maker/five:1"}`,
}, "q": {
	`POST /api/v1/networks/acme/members {"name":"carol"}`,
}}

// A request that fails keeps its error code, and the exit code that a command derives from that.
func TestReleasedFailures(t *testing.T) {
	t.Parallel()
	dir := released.Unpack(t, "testdata/6e7a6d8")
	var current []string
	for home, requests := range failingRequests {
		n := start(t, filepath.Join(dir, home))
		for _, r := range requests {
			method, rest, _ := strings.Cut(r, " ")
			path, body, _ := strings.Cut(rest, " ")
			_, b := n.ask(t, method, path, body)
			var answer struct{ Error *api.Error }
			if err := json.Unmarshal(last(b), &answer); err != nil || answer.Error == nil {
				t.Fatalf("%s does not fail: %s", r, b)
			}
			exit, _, _ := api.Advice(answer.Error)
			current = append(current, fmt.Sprintf("%s: %s, exit %d", r, answer.Error.Code, exit))
		}
		n.stop()
	}
	released.CompareLines(t, "testdata/failures.txt", *update, current)
}

// For an image that is not cached, 76728a5 returned one sentinel and 6e7a6d8 another.
func TestReleasedUncachedSentinels(t *testing.T) {
	t.Parallel()
	n := start(t, filepath.Join(released.Unpack(t, "testdata/6e7a6d8"), "c"))
	c := api.NewTCPClient(n.Addresses().API, n.token)
	defer c.Close()
	for _, name := range []string{"registry.example/open/app:9", "quay.io/org/uncached:1"} {
		_, remote := c.Show(t.Context(), name)
		_, local := n.Primary().Actions.Images.Show(t.Context(), name)
		for _, err := range []error{remote, local} {
			if !errors.Is(err, api.ErrNoAlias) || !errors.Is(err, api.ErrNotFound) {
				t.Errorf("showing %s: %v does not match both", name, err)
			}
		}
	}
}
