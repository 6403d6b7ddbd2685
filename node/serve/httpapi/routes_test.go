package httpapi_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api/routedoc"
	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// Package routedoc documents exactly the registered routes.
func TestRoutesAreDocumented(t *testing.T) {
	t.Parallel()
	var told []string
	for _, g := range routedoc.Routes() {
		for _, r := range g.Routes {
			if r.Does == "" || slices.Contains(told, r.Pattern) {
				t.Errorf("%s: told twice, or without a word", r.Pattern)
			}
			if get := strings.HasPrefix(r.Pattern, http.MethodGet); get && (r.Body != nil || r.Answer == nil && r.Plain == "") {
				t.Errorf("%s: a GET has no body and an answer", r.Pattern)
			}
			told = append(told, r.Pattern)
		}
	}
	for _, p := range httpapi.AllPatterns() {
		if p == "/api/" { // what is no route
			continue
		}
		i := slices.Index(told, p)
		if i < 0 {
			t.Errorf("%s is not told of: give it a row in routedoc.Routes, and run go generate ./cmd/dockchain", p)
			continue
		}
		told = slices.Delete(told, i, i+1)
	}
	if len(told) > 0 {
		t.Errorf("there are no such routes: %s", strings.Join(told, ", "))
	}
}
