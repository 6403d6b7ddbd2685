package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/ledger"
)

// AllPatterns returns the patterns that a server with all options registers.
func AllPatterns() []string {
	found := http.NotFoundHandler()
	s := &server{backend: new(fake).backend(), codes: newPageCodes(), Options: Options{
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
	return s.router().patterns
}

type noLooker struct{ Looker }
