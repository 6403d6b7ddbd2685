package index

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
)

func TestReadings(t *testing.T) {
	t.Parallel()
	x, authors := openAt(t, ""), map[ledger.AuthorID]string{author("alice"): "alice", author("eve"): "eve"}
	x.Shuffle([]byte("secret"))
	if err := x.Prefer([]ledger.AuthorID{author("alice")}); err != nil {
		t.Fatal(err)
	}
	var entries []*ledger.Entry
	for _, row := range [][4]string{
		{"alice", "redis", "7", ""},
		{"alice", "nginx", "1", ""},
		{"eve", "alice/redis", "7", ""},
		{"eve", "docker.io/library/nginx", "1", ""},
		{"eve", "docker", "1", ""},
		{"eve", "alpine", "1", "A tiny Linux to use as a base image"},
		{"eve", "r-base", "1", ""},
		{"eve", "temurin", "1", "Builds of OpenJDK"},
		{"eve", "openjdk", "1", ""},
		{"eve", "go", "main 13.22 16.10 latest 16.9 17rc1 16.10-slim next", ""},
	} {
		for tag := range strings.FieldsSeq(row[2]) {
			entries = append(entries, entry(row[0], uint64(len(entries)), row[1], tag, titled("", row[3])))
		}
	}
	apply(t, x, entries...)
	for text, want := range map[string]string{
		"alice/redis":              "alice/redis:7 eve/alice/redis:7",
		"alice":                    "alice/nginx:1 alice/redis:7 eve/alice/redis:7",
		"docker.io/library/nginx":  "alice/nginx:1 eve/docker.io/library/nginx:1",
		"hub.example:5000/go:16.9": "eve/go:16.9",
		"small tiny base image":    "eve/alpine:1 -small eve/r-base:1 -small -tiny -image",
		"jdk":                      "eve/openjdk:1 eve/temurin:1",
		"go": "eve/go:latest eve/go:16.10 eve/go:16.10-slim eve/go:16.9 " +
			"eve/go:13.22 eve/go:17rc1 eve/go:next eve/go:main",
	} {
		q := Query{Text: text}
		if strings.HasPrefix(text, "alice") {
			q.NamedAuthor = author("alice")
		}
		hits, total := find(t, x, q)
		var got []string
		for _, h := range hits {
			got = append(got, authors[h.Author]+"/"+h.Repo+":"+h.Tag)
			for _, word := range h.Missing {
				got = append(got, "-"+word)
			}
		}
		if diff := cmp.Diff(strings.Fields(want), got); diff != "" || total != len(hits) {
			t.Errorf("%q has %d matches (-want +got):\n%s", text, total, diff)
		}
	}
}

func TestMixedCaseParts(t *testing.T) {
	got := mixedCaseParts("OpenJDK, HTTPServer and PostgreSQL for GPUs; iOS LOUD Plain ÜberTool")
	if diff := cmp.Diff(strings.Fields("Open JDK HTTP Server Postgre SQL Über Tool"), got); diff != "" {
		t.Error(diff)
	}
}
