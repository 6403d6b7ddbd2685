package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

// Routes documents exactly the registered routes.
func TestRoutesAreDocumented(t *testing.T) {
	t.Parallel()
	var told []string
	for _, g := range Routes() {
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
	found := http.NotFoundHandler()
	s := &server{backend: &fake{}, codes: newPageCodes(), Options: Options{
		Journal:      &Client{},
		Loads:        &Client{},
		Mounts:       &Client{},
		Judgements:   &Client{},
		Claims:       &Client{},
		Comparer:     &Client{},
		Sticks:       struct{ sticks }{},
		Talk:         &Client{},
		Blocks:       &Client{},
		Sealer:       &Client{},
		MemberImages: &Client{},
		Locator:      &Client{},
		Networks:     &Client{},
		CacheDetails: (&Client{}).CacheDetails,
		Forecast:     func(context.Context, ForecastRequest) (Forecast, error) { return Forecast{}, nil },
		Overview:     func(context.Context, bool) (Overview, error) { return Overview{}, nil },
		Shelf:        &Client{}, Trust: &Client{}, Statistics: &Client{}, Savings: &Client{}, Readmes: &Client{}, Fetches: &Client{}, Shares: &Client{}, News: &Client{}, Top: &Client{}, Stock: &Client{}, Remover: &Client{}, FullNames: &Client{}, Backups: noBackups{}, LostBlobs: (&Client{}).LostBlobs, Audience: (&Client{}).CheckAudience, Stop: func() {}, Metrics: found, Events: found, Witness: found, Logs: ledger.NewMem(), WebSeed: oneFile{}, Looker: noLooker{}, Page: &Page{Files: found},
	}}
	s.OpenPushListener = func() ([]byte, error) { return nil, nil }
	for _, p := range s.router().patterns {
		if p == "/api/" { // what is no route
			continue
		}
		i := slices.Index(told, p)
		if i < 0 {
			t.Errorf("%s is not told of: give it a row in Routes, and run go generate ./cmd/dockchain", p)
			continue
		}
		told = slices.Delete(told, i, i+1)
	}
	if len(told) > 0 {
		t.Errorf("there are no such routes: %s", strings.Join(told, ", "))
	}
}

type noLooker struct{ Looker }
