package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// A node without space for strangers' logs searches through an index node: by default on a terminal, and on request
// in scripts.
func TestSearchThroughIndexNode(t *testing.T) {
	t.Parallel()
	dir, network := t.TempDir(), "search-"+randomName()
	program, layout := filepath.Join(dir, "program"), filepath.Join(dir, "oci")
	writeFile(t, program, "hello")
	if _, err := buildLayout(t.Context(), layout, program, "test"); err != nil {
		t.Fatal(err)
	}
	index, laptop := newSeat(t, network), newSeat(t, network)
	publish := func(s seat) {
		s.output(t, "publish", "oci:"+layout, "--as", "me/app:1")
		s.output(t, "publish", "oci:"+layout, "--as", "me/app:2")
	}
	index.serve(t, "--full-index")
	publish(index)
	address := regexp.MustCompile(`/ip4/127\S+`).FindString(index.output(t, "status"))
	laptop.serve(t, "--log-budget", "1", "--bootstrap", address)
	publish(laptop)

	// await repeats a search, because a busy index node can miss the deadline.
	await := func(flags, pattern string) []string {
		t.Helper()
		for deadline := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
			shown := control.ReplaceAllString(laptop.sees(t, 80, strings.Fields("search app "+flags)...), "")
			shown = regexp.MustCompile(`.*\r`).ReplaceAllString(shown, "") // the spinner
			if match := regexp.MustCompile(pattern).FindStringSubmatch(shown); match != nil {
				return match
			}
			if time.Now().After(deadline) {
				t.Fatalf("search app %s shows\n%s\nwant %s", flags, shown, pattern)
			}
		}
	}
	name := await("", `^me/app:2  and 1 more tag
  signed by you .*
  \| dockchain
asking index nodes: strangers see your query .*
(bafkrei.…\w{4}/app:2)  and about 1 more tag
  signed by a stranger .* remote
  \| dockchain
for the other tags: --all-tags
1 of 1 index node answered: 12D3KooW…\w{4}
$`)[1]
	await("--all-tags --remote=false", `^(me/app:\d\n.*\n.*\n){2}the search is incomplete`)
	await("-o name", `^(me/app:\d\n){2}the search is incomplete`)
	await("-o name --group --remote", `^me/app:2\nbafkrei\w{52}/app:2\n1 of 1 `)
	if piped := laptop.output(t, "search", "app"); !regexp.MustCompile(`^IMAGE +DIGEST.*\n(me/.*\n){2}$`).MatchString(piped) {
		t.Errorf("a pipe gets\n%s", piped)
	}
	laptop.output(t, "fetch", name)
}
