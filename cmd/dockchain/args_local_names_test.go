package main

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestLocalMatches(t *testing.T) {
	t.Parallel()
	const hub = hubLibrary + "x:1"
	// Spaces separate names or entries. Commas separate the names of one entry.
	for name, tt := range map[string]struct{ short, found, entries, want string }{
		"one is here":            {"x:1", "me/x:1 a/x:1 b/x:1", "b/x:1", "b/x:1"},
		"two are here":           {"x:1", "a/x:1 b/x:1 c/x:1", "a/x:1 b/x:1", "a/x:1 b/x:1"},
		"none is here":           {"x:1", "a/x:1 b/x:1", "a/x:2 a/tools/x:1 a/xx:1", ""},
		"the only one is absent": {"x:1", "a/x:1", "", "a/x:1"},
		"not in the index":       {"x:1", "a/x:1", "b/x:1", "b/x:1"},
		"the same bytes":         {"x:1", "a/x:1 b/x:1", "b/x:1,a/x:1", "b/x:1"},
		"a second name":          {"x:1", "a/x:1 b/x:1", "b/y:1,b/x:1", "b/x:1"},
		"a moved tag":            {"x:1", "a/x:1 b/x:1", "b/x:1 b/x:1", "b/x:1"},
		"the default tag":        {"x", "", "a/x:latest b/x:1", "a/x"},
		"a followed repository":  {"x", "a/x:latest", "a/x a/x,a/x:latest", "a/x"},
		"a digest":               {"x@sha256:1", "", "a/x:1 b/y:1", "a/x@sha256:1"},
		"another digest":         {"x@sha256:2", "", "a/x:1", ""},
		"a domain":               {"x:1", "a.example/x:1 b/x:1", "a.example/x:1", "a.example/x:1"},
		"other registries":       {"x:1", "", "quay.io/x:1 localhost/x:1 host:5000/x:1", ""},
		"Docker Hub and another": {"x:1", "a/x:1", "a/x:1 " + hub, hub},
		"Docker Hub and own":     {"x:1", "me/x:1", "me/x:1 " + hub, "me/x:1 " + hub},
		"a short id":             {"a…/x:1", "ab/x:1 ac/x:1", "me/x:1 ac/x:1", "ac/x:1"},
	} {
		var found []api.FullName
		for full := range strings.FieldsSeq(tt.found) {
			found = append(found, api.FullName{Name: full})
		}
		var entries []localEntry
		for names := range strings.FieldsSeq(tt.entries) {
			entries = append(entries, localEntry{strings.Split(names, ","), "sha256:1"})
		}
		var got []string
		for _, m := range localMatches(tt.short, found, entries) {
			got = append(got, m.Name)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
