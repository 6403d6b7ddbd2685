package index

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

func TestPartialMatches(t *testing.T) {
	t.Parallel()
	var entries []*ledger.Entry
	add := func(by, repo, tag, text string) {
		entries = append(entries, entry(by, uint64(len(entries)), repo, tag, titled("", text)))
	}
	for i := range 12 {
		n := fmt.Sprint(i)
		add("a", "linux"+n, "1", "The official base image")
		add("a", "rust", n, "A compiler")
		add(string(rune('b'+i)), "mysql", "1", "A relational database")
	}
	add("a", "base", "1", "")
	add("a", "web", "1", "Our shop front")
	add("a", "server", "1", "Our licence daemon")
	add("a", "redis", "1", "A cache server")
	add("a", "nginx", "1", "A web server and reverse proxy")
	add("a", "adminer", "1", "An image to manage MySQL")
	add("a", "mysql-exporter", "1", "Metrics")
	add("a", "proxysql", "1", "Pools connections to MySQL")
	add("a", "docker", "1", "Docker in Docker")
	add("a", "haproxy", "1", "A proxy and load balancer")
	add("a", "envoy", "1", "A service proxy with load shedding and a balancer")
	add("a", "gobetween", "1", "A load balancer")
	x := openAt(t, "")
	apply(t, x, entries...)
	for text, want := range map[string]string{
		"official mysql image":       "mysql",
		"docker shedding":            "docker",
		"mysql docker image":         "mysql",
		"docker reverse proxy":       "nginx",
		"load shedding rust":         "envoy",
		"fast web server":            "nginx",
		"mysql metrics tool":         "mysql-exporter",
		"rust base image":            "rust",
		"official compiler image":    "rust",
		"official mysql exporter":    "mysql-exporter",
		"fast mysql connection pool": "proxysql",
	} {
		q := Query{Text: text, Group: true, Limit: 100}
		hits, total := find(t, x, q)
		if len(hits) != total || hits[0].Repo != want {
			t.Errorf("%q gives %v of %d, want %s first", text, rows(hits), total, want)
		}
		if merged, err := openAt(t, "").Rank(t.Context(), q, hits); err != nil || merged[0].Repo != want {
			t.Errorf("%q: another node ranks %v, %v", text, rows(merged), err)
		}
	}
}

func TestMuchMentionedNameComesFirst(t *testing.T) {
	t.Parallel()
	entries := []*ledger.Entry{entry("a", 0, "postgres", "1"), entry("a", 1, "redis", "1", titled("", "A database"))}
	for i := range minCommon {
		entries = append(entries, entry("a", uint64(len(entries)), fmt.Sprint("tool", i), "1", titled("", "For postgres")))
	}
	x := openAt(t, "")
	apply(t, x, entries...)
	if hits, _ := find(t, x, Query{Text: "postgres database"}); hits[0].Repo != "postgres" {
		t.Errorf("got %v", rows(hits))
	}
}
