package released_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/released"
)

// requests lists, for each data directory of a release, the requests to send to its node in order.
// The node is connected to its partner. AUTHOR stands for its author's id, SIZE for the size of
// that author's log, and DIR for a temporary directory. The text of a request names its answer, so it must be
// unique.
var requests = map[string][]string{"8170be9/a": {
	`GET /api/v1/version`,
	`GET /api/v1/status`,
	`GET /api/v1/activity`,
	`GET /api/v1/clock`,
	`GET /api/v1/peers`,
	`GET /api/v1/limits`,
	`GET /api/v1/search?q=one`,
	`GET /api/v1/show?ref=me/one:2`,
	`GET /api/v1/show?ref=me/two:1`,
	`POST /api/v1/verify {"target":"me/one:2"}`,
	`POST /api/v1/verify {"target":"me/two:1"}`,
	`POST /api/v1/fetch {"target":"me/one:2"}`,
	`GET /api/v1/ledger/log?author=me`,
	`GET /api/v1/ledger/entry?author=me&index=1`,
	`GET /api/v1/ledger/prove?ref=me/one:2`,
	`GET /api/v1/author?author=me`,
	`GET /api/v1/witness`,
	`GET /api/v1/witness/sighting?target=me/one:2`,
	`POST /api/v1/witness/policy {"text":"quorum none\n"}`,
	`GET /api/v1/repositories`,
	`GET /api/v1/repositories/plain/four`,
	`PUT /api/v1/repositories/plain/four {"publish_on_push":false}`,
	`GET /api/v1/pulls`,
	`GET /api/v1/stats/repositories`,
	`GET /api/v1/stats/repositories/plain/four`,
	`GET /api/v1/events/odd`,
	`PUT /api/v1/aliases/me-too {"author":"AUTHOR"}`,
	`GET /api/v1/aliases`,
	`POST /api/v1/pins {"target":"me/one:2"}`,
	`GET /api/v1/pins`,
	`POST /api/v1/gc {"dry_run":true}`,
	`POST /api/v1/index/rebuild {}`,
	`POST /api/v1/attest {"target":"me/one:2","predicate_type":"https://example.com/test","predicate":{"good":true}}`,
	`POST /api/v1/revoke {"target":"me/one:1","reason":"old"}`,
	`POST /api/v1/author/rotate {}`,
	`POST /api/v1/author/recover {"void_from":SIZE}`,
	`POST /api/v1/author/retire {}`,
	`GET /v1/search?q=one`,
	`GET /api/v1/show?ref=me/never-was`,
}, "e6f5ef7/a": {
	`GET /api/v1/images`,
	`GET /api/v1/contents?ref=me/five:1`,
	`GET /api/v1/readme?ref=me/five:1`,
	`POST /api/v1/fetches {"target":"me/five:1"}`,
	`GET /api/v1/fetches`,
	`GET /api/v1/shares`,
	`GET /api/v1/stats/registries`,
	`GET /api/v1/journal`,
	`GET /api/v1/journal/all`,
	`GET /api/v1/journal/proof?entry=1`,
	`GET /api/v1/journal/verify`,
	`GET /api/v1/journal/reports`,
	`GET /api/v1/top`,
	`GET /api/v1/standing`,
	`POST /api/v1/trust/people {"name":"friend","keys":["AUTHOR"]}`,
	`POST /api/v1/trust/rules {"images":"quay.io/org/*","signatures":1,"of":["friend"]}`,
	`GET /api/v1/trust`,
}, "79119c3/a": {
	`GET /api/v1/names?ref=five:1`,
	`POST /api/v1/diff {"from":"me/five:1","to":"me/eight:1"}`,
	`POST /api/v1/rebuild {"target":"me/five:1","source":"https://example.com/five.git","revision":"main"}`,
	`GET /api/v1/journal/stretch?since=2026-01-01T00:00:00Z`,
	`GET /api/v1/mounts`,
	`POST /api/v1/mounts/sync {"dir":"/never-was","version":0,"mounts":[]}`,
	`GET /api/v1/mounts/never-was`,
	`POST /api/v1/author/claims {"name":"alice.example"}`,
	`GET /api/v1/author/claims`,
	`DELETE /api/v1/author/claims/alice.example`,
	`POST /api/v1/author/reader-key {}`,
	`POST /api/v1/seal {"target":"me/five:1","predicate_type":"https://example.com/test","predicate":{},"for":["me"]}`,
	`POST /api/v1/disclose {"author":"me","entry":7,"to":["all"]}`,
	`GET /api/v1/talk?repo=me/five&nodes=true`,
	`POST /api/v1/talk/ugx4mu {"text":"It also runs on amd64."}`,
	`POST /api/v1/talk {"repo":"me/five","text":"A new release is coming."}`,
	`GET /api/v1/talk`,
	`DELETE /api/v1/talk/ugx4mu`,
	`POST /api/v1/networks {"name":"lab"}`,
	`DELETE /api/v1/networks/lab?remove=true&force=true`,
}, "79119c3/b": {
	`POST /api/v1/open {"author":"maker","entry":7}`,
	`GET /api/v1/blocks`,
	`PUT /api/v1/blocks {"target":"maker/five","reason":"a test"}`,
	`DELETE /api/v1/blocks?target=maker/five`,
	`PUT /api/v1/news/muted/maker/five`,
	`GET /api/v1/news`,
	`DELETE /api/v1/news/muted/maker/five`,
	`DELETE /api/v1/images?image=me/six:1&yes=true`,
}, "79119c3/p": {
	`GET /api/v1/networks`,
	`POST /api/v1/networks/acme/members {"name":"carol","read_only":true}`,
	`GET /api/v1/networks/acme/members`,
	`DELETE /api/v1/networks/acme/members/carol`,
}, "76728a5/a": {
	`GET /api/v1/search?q=five&group=true`,
	`POST /api/v1/mounts/chain {"chain":"never-was"}`,
}, "76728a5/p": {
	`GET /api/v1/networks/locate?target=sha256:6ef513810255f7dc8a9bc104306b3ed915fd9cb92aaf2dc9237b4779615e6b87`,
	`GET /api/v1/networks/acme/members/bob/missing`,
}, "6e7a6d8/c": {
	`GET /api/v1/overview`,
	`GET /api/v1/search?q=pinned&cached=true`,
	`GET /api/v1/show?ref=registry.example/open/app:1`,
	`POST /api/v1/cache/details {"images":["registry.example/open/app@sha256:1a069a9a39984c93822176273c375bcb370d561af2379f76cfe3b4993be2743e"]}`,
}, "35ef913/a": {
	`POST /api/v1/author/sync {}`,
}, "35ef913/c": {
	`POST /api/v1/outage {"images":["registry.example/open/app:1","registry.example/open/app:9"],"platform":"linux/amd64"}`,
}, "4ea78d7/a": {
	`GET /api/v1/kept-releases`,
	`GET /api/v1/lost-blobs`,
	`GET /api/v1/unpublished`,
}, "15ca45e/a": {
	`POST /api/v1/audience {"releases":["me/new:1"],"signs":[{"kind":"network","network":"acme","text":"a test"}]}`,
	`POST /api/v1/sticks/export {"targets":[{"name":"me/five:1"},{"name":"me/ten:1"}],"export":"oci:DIR/stick"}`,
	`POST /api/v1/sticks/import {"source":"oci:DIR/stick"}`,
}, "4c9ca68/a": {
	`GET /api/v1/attachments?ref=me/five:1`,
	`POST /api/v1/push-listener {}`,
	`POST /api/v1/images/remove {"images":["me/five:1","me/absent:1"],"yes":true}`,
}}

// partners maps a data directory to another one of the same release and network.
var partners = map[string]string{"a": "b", "b": "a", "c": "a", "p": "q"}

// onDayOfData sets a node's clock to the day on which a release's data was written; releases before 6e7a6d8 use its
// day. Some fields appear only if there were pulls today, or in the last week.
func onDayOfData(release string) func(*node.Config) {
	day := time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC)
	switch release {
	case "35ef913":
		day = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	case "4ea78d7":
		day = time.Date(2027, 1, 3, 20, 0, 0, 0, time.UTC)
	case "15ca45e":
		day = time.Date(2027, 1, 5, 20, 0, 0, 0, time.UTC)
	case "4c9ca68":
		day = time.Date(2027, 1, 10, 20, 0, 0, 0, time.UTC)
	}
	age := time.Since(day)
	return func(cfg *node.Config) { cfg.Now = func() time.Time { return time.Now().Add(-age) } }
}

// What the API answers has every field that it had, with the same type.
func TestReleasedAnswers(t *testing.T) {
	t.Parallel()
	answers := map[string][]byte{}
	for data, lines := range requests {
		release, home, _ := strings.Cut(data, "/")
		dir := released.Unpack(t, "testdata/"+release)
		n := start(t, filepath.Join(dir, home), onDayOfData(release))
		other := start(t, filepath.Join(dir, partners[home]), onDayOfData(release))
		if err := other.Primary().Peers.Connect(t.Context(), n.Addresses().Peer[0]); err != nil {
			t.Fatal(err)
		}
		c := api.NewTCPClient(n.Addresses().API, n.token)
		defer c.Close()
		for _, r := range lines {
			method, rest, _ := strings.Cut(r, " ")
			path, body, _ := strings.Cut(rest, " ")
			me, err := c.Author(t.Context(), "me")
			if err != nil {
				t.Fatal(err)
			}
			words := strings.NewReplacer("AUTHOR", me.Author, "SIZE", fmt.Sprint(me.Size), "DIR", dir)
			status, answer := n.ask(t, method, path, words.Replace(body))
			if answers[r] = last(answer); status >= 400 && !strings.Contains(r, "never-was") {
				t.Errorf("%s: status %d: %s", r, status, answer)
			}
			if status < 400 && bytes.HasPrefix(answers[r], []byte(`{"error":`)) {
				t.Errorf("%s: the stream ends with %s", r, answers[r])
			}
		}
		other.stop()
		n.stop()
	}
	addPreheatAnswer(t, answers)
	addRegistryKeeperAnswers(t, answers)
	released.Compare(t, "testdata/answers.txt", *update, answers)
}

// addPreheatAnswer adds the answer of the route that needs a site with a secret.
func addPreheatAnswer(t *testing.T, answers map[string][]byte) {
	dir := released.Unpack(t, "testdata/4c9ca68")
	n := start(t, filepath.Join(dir, "a"), onDayOfData("4c9ca68"), inSite(t, dir))
	const path, body = "/api/v1/preheat", `{"images":["me/five:1"],"site":true}`
	_, answer := n.ask(t, http.MethodPost, path, body)
	answers["POST "+path+" "+body] = last(answer)
}

// last is the end of an answer that begins with progress; null where there is none.
func last(answer []byte) []byte {
	lines := strings.Split(strings.TrimSpace(string(answer)), "\n")
	if b := []byte(lines[len(lines)-1]); json.Valid(b) {
		return b
	}
	if json.Valid(answer) {
		return answer
	}
	return []byte("null")
}
