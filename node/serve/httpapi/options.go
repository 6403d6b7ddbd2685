package httpapi

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/api/health"
)

// Options of a handler.
type Options struct {
	Version string
	Metrics http.Handler // serves /metrics; if nil, that route returns 404
	Checks  []Check      // readiness checks that the /readyz route runs
	Logs    tiles.Source // the logs served below /ledger/; if nil, those routes return 404
	Witness http.Handler // cosigns logs at /witness/add-checkpoint; if nil, that route returns 404
	WebSeed WebSeed      // serves /webseed/; if nil, those routes return 404
	Turn    Turn         // limits the upload rate of /webseed/; if nil, there is no limit
	Shelf   Shelf        // serves /api/v1/repositories; if nil, that route returns 404
	// IsRegistry reports whether a host:port is the local registry's address, which is then stripped from repository
	// names. It may be nil.
	IsRegistry func(host string) bool
	Limits     Limits       // reads and sets bandwidth limits; nil if the node is offline
	Log        *slog.Logger // receives the handler's log messages; nil discards them

	Networks api.Networks // serves /api/v1/networks; if nil, that route returns 404
	Locator  api.Locator  // finds which network an image or author belongs to; may be nil
	// MemberImages lists the images that could be lost if a member leaves a private network. If it is nil, its route
	// returns 404.
	MemberImages MemberImages
	// PublishRefusal, if not nil, is called before each publish or share request. An error rejects the request. isNamed
	// is true if the request sets NetworkHeader.
	PublishRefusal func(isNamed bool) error
	// Audience serves /api/v1/audience, and is asked before each publish or share request. It may be nil.
	Audience func(context.Context, audiencerule.Offer) (audiencerule.Ruling, error)
	// Further returns the API handler of the named secondary network, or nil, nil for the primary network.
	Further func(network string) (http.Handler, error)

	Page   *Page  // the node's web interface; if nil, it is not served
	Looker Looker // asks peers about unknown images; if nil, only local logs are used
	// BriefStatus serves /api/v1/status?brief=true. If it is nil, the whole status is sent.
	BriefStatus func() (api.Status, error)
	// Overview serves /api/v1/overview. If it is nil, that route returns 404.
	Overview func(ctx context.Context, wholeSite bool) (api.Overview, error)
	// Forecast serves /api/v1/outage. If it is nil, that route returns 404.
	Forecast func(context.Context, api.ForecastRequest) (api.Forecast, error)
	// Sync serves /api/v1/author/sync. If it is nil, that route returns 404.
	Sync func(context.Context, api.SyncRequest) (api.Synced, error)
	// ViaKeeper appends proposals and attaches proofs with the keeper that a request names. It is required.
	ViaKeeper keeperRoutes
	// Sticks serves /api/v1/sticks/. It may be nil.
	Sticks sticks
	// CacheDetails serves /api/v1/cache/details. If it is nil, that route returns 404.
	CacheDetails func(ctx context.Context, names []string) ([]api.CacheDetails, error)

	Trust      Trust        // serves /api/v1/trust; if nil, that route returns 404
	Judgements Judgements   // scores images for /api/v1/standing; if nil, that route returns 404
	Claims     Claims       // serves /api/v1/author/claims; if nil, that route returns 404
	Talk       Talk         // serves discussions at /api/v1/talk; if nil, that route returns 404
	Sealer     Sealer       // serves /api/v1/seal, open and disclose; if nil, they return 404
	Blocks     Blocks       // serves /api/v1/blocks; if nil, that route returns 404
	Comparer   Comparer     // serves /api/v1/diff and /api/v1/rebuild; if nil, they return 404
	Restored   Restored     // serves /api/v1/author/restored; if nil, that route returns 404
	Statistics Statistics   // serves /api/v1/stats/; if nil, those routes return 404
	Savings    Savings      // serves /api/v1/stats/registries; if nil, that route returns 404
	Site       SiteView     // queries the nodes that share a cache, for ?site=true; if nil, such requests fail
	Stock      Stock        // lists local images for /api/v1/images; if nil, that route returns 404
	Remover    Remover      // serves DELETE /api/v1/images; if nil, that route is not served
	FullNames  FullNames    // serves /api/v1/names; if nil, that route returns 404
	Fetches    api.Fetches  // serves /api/v1/fetches; if nil, that route returns 404
	Preheating Preheating   // serves /api/v1/preheat; if nil, that route returns 404
	Loads      api.Loads    // serves /api/v1/loads/; if nil, those routes return 404
	Mounts     Mounts       // serves /api/v1/mounts; if nil, that route returns 404
	Readmes    Readmes      // serves /api/v1/readme; if nil, that route returns 404
	Journal    Journal      // serves /api/v1/journal; if nil, that route returns 404
	Shares     Shares       // serves /api/v1/shares; if nil, that route returns 404
	News       News         // serves /api/v1/news; if nil, that route returns 404
	Top        Top          // serves /api/v1/top; if nil, that route returns 404
	Backups    Backups      // serves /api/v1/backup; if nil, that route returns 404
	Stop       func()       // starts the node's shutdown without waiting; nil: /api/v1/stop is not found
	Events     http.Handler // receives registry notifications and limits their size; nil: /events is not found

	LostBlobs func(context.Context) (health.LostBlobs, error) // serves /api/v1/lost-blobs; if nil, that route returns 404

	// OpenPushListener answers the method of [api.Client] with that name. If it is nil, the route is not found.
	OpenPushListener func() ([]byte, error)

	// KeptReleases and Unpublished answer the methods of [api.Client] with those names. Both may be nil.
	KeptReleases, Unpublished func(context.Context) ([]string, error)
}
