package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// AllPatterns returns the patterns that a server with all options registers.
func AllPatterns() []string {
	found := http.NotFoundHandler()
	s := &server{backend: new(fake).backend(), codes: newPageCodes(), Options: Options{
		Journal:      &api.Client{},
		Loads:        &api.Client{},
		Mounts:       &api.Client{},
		Judgements:   &api.Client{},
		Claims:       &api.Client{},
		Comparer:     &api.Client{},
		Sticks:       struct{ sticks }{},
		Talk:         &api.Client{},
		Blocks:       &api.Client{},
		Sealer:       &api.Client{},
		MemberImages: &api.Client{},
		Locator:      &api.Client{},
		Networks:     &api.Client{},
		CacheDetails: (&api.Client{}).CacheDetails,
		Forecast:     func(context.Context, api.ForecastRequest) (api.Forecast, error) { return api.Forecast{}, nil },
		Overview:     func(context.Context, bool) (api.Overview, error) { return api.Overview{}, nil },
		Shelf:        &api.Client{}, Trust: &api.Client{}, Statistics: &api.Client{}, Savings: &api.Client{}, Readmes: &api.Client{}, Fetches: &api.Client{}, Shares: &api.Client{}, News: &api.Client{}, Top: &api.Client{}, Stock: &api.Client{}, Remover: &api.Client{}, FullNames: &api.Client{}, Backups: noBackups{}, LostBlobs: (&api.Client{}).LostBlobs, Audience: (&api.Client{}).CheckAudience, Stop: func() {}, Metrics: found, Events: found, Witness: found, Logs: ledger.NewMem(), WebSeed: oneFile{}, Looker: noLooker{}, Page: &Page{Files: found},
	}}
	s.OpenPushListener = func() ([]byte, error) { return nil, nil }
	return s.router().patterns
}

type noLooker struct{ Looker }
