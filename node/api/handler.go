package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"runtime/debug"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/audiencerule"
	"github.com/dockchains/dockchain/internal/revision"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/typed"
)

// MaxBody bounds a request's body, in bytes.
const MaxBody = 1 << 20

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

	Networks Networks // serves /api/v1/networks; if nil, that route returns 404
	Locator  Locator  // finds which network an image or author belongs to; may be nil
	// MemberImages lists the images that could be lost if a member leaves a private network. If it is nil, its route
	// returns 404.
	MemberImages MemberImages
	// PublishRefusal, if not nil, is called before each publish or share request. An error rejects the request. isNamed
	// is true if the request sets NetworkHeader.
	PublishRefusal func(isNamed bool) error
	// Audience serves /api/v1/audience, and is asked before each publish or share request. Other programs leave it nil.
	Audience func(context.Context, audiencerule.Offer) (audiencerule.Ruling, error)
	// Further returns the API handler of the named secondary network, or nil, nil for the primary network.
	Further func(network string) (http.Handler, error)

	Page   *Page  // the node's web interface; if nil, it is not served
	Looker Looker // asks peers about unknown images; if nil, only local logs are used
	// Searcher serves /api/v1/search. If it is nil, Backend.Search does.
	Searcher Searcher
	// BriefStatus serves /api/v1/status?brief=true. If it is nil, Backend.Status does.
	BriefStatus func() (Status, error)
	// Overview serves /api/v1/overview. If it is nil, that route returns 404.
	Overview func(ctx context.Context, wholeSite bool) (Overview, error)
	// Forecast serves /api/v1/outage. If it is nil, that route returns 404.
	Forecast func(context.Context, ForecastRequest) (Forecast, error)
	// Sync serves /api/v1/author/sync. If it is nil, that route returns 404.
	Sync func(context.Context, SyncRequest) (Synced, error)
	// ViaKeeper appends proposals and attaches proofs with the keeper that a request names. Other programs leave it nil.
	ViaKeeper keeperRoutes
	// Sticks serves /api/v1/sticks/. Other programs leave it nil.
	Sticks sticks
	// CacheDetails serves /api/v1/cache/details. If it is nil, that route returns 404.
	CacheDetails func(ctx context.Context, names []string) ([]CacheDetails, error)

	Images     Images       // verifies images in archives or Docker; if nil, only releases are verified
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
	Fetches    Fetches      // serves /api/v1/fetches; if nil, that route returns 404
	Preheating Preheating   // serves /api/v1/preheat; if nil, that route returns 404
	Loads      Loads        // serves /api/v1/loads/; if nil, those routes return 404
	Mounts     Mounts       // serves /api/v1/mounts; if nil, that route returns 404
	Readmes    Readmes      // serves /api/v1/readme; if nil, that route returns 404
	Journal    Journal      // serves /api/v1/journal; if nil, that route returns 404
	Shares     Shares       // serves /api/v1/shares; if nil, that route returns 404
	News       News         // serves /api/v1/news; if nil, that route returns 404
	Top        Top          // serves /api/v1/top; if nil, that route returns 404
	Backups    Backups      // serves /api/v1/backup; if nil, that route returns 404
	Stop       func()       // starts the node's shutdown without waiting; nil: /api/v1/stop is not found
	Events     http.Handler // receives registry notifications and limits their size; nil: /events is not found

	LostBlobs func(context.Context) (LostBlobs, error) // serves /api/v1/lost-blobs; if nil, that route returns 404

	// KeptReleases and Unpublished answer the methods of [Client] with those names. Both may be nil.
	KeptReleases, Unpublished func(context.Context) ([]string, error)
}

// Check is a readiness check. If Warning is set, a failure shows in /readyz?verbose but does not make the node
// unready.
type Check struct {
	Name    string
	Warning bool
	Run     func(context.Context) error
}

// Handler returns the API handler for b, without access checks. Wrap it in GuardTCP or GuardSocket before serving it
// on a listener.
func Handler(b Backend, o Options) http.Handler {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	s := &server{backend: b, Options: o, flushInterval: 100 * time.Millisecond, codes: newPageCodes()}
	return s.routes()
}

type server struct {
	Options
	backend       Backend
	flushInterval time.Duration
	engines       clientEngines
	codes         *pageCodes
	exitWaiters   exitWaiters
}

func (s *server) routes() http.Handler {
	return s.routeStatements(s.routeToNetwork(s.recoverPanics(liftReadDeadline(s.router()))))
}

// router registers all routes. Each must also be documented in Routes.
func (s *server) router() *router {
	mux := &router{ServeMux: http.NewServeMux()}
	mux.HandleFunc("GET /api/v1/status", s.status)
	mux.HandleFunc("GET /api/v1/version", s.version)
	mux.HandleFunc("GET /api/v1/peers", s.peers)
	mux.HandleFunc("GET /api/v1/pulls", s.pulls)
	mux.HandleFunc("GET /api/v1/search", s.search)
	mux.HandleFunc("GET /api/v1/show", s.show)
	mux.HandleFunc("GET /api/v1/aliases", s.aliases)
	mux.HandleFunc("PUT /api/v1/aliases/{name}", s.setAlias)
	mux.HandleFunc("DELETE /api/v1/aliases/{name}", s.removeAlias)
	mux.HandleFunc("POST /api/v1/connect", s.connect)
	mux.HandleFunc("POST /api/v1/publish", s.publish)
	mux.HandleFunc("POST /api/v1/fetch", s.fetch)
	mux.HandleFunc("POST /api/v1/engine/{id}", s.handleConnOffer)
	mux.HandleFunc("POST /api/v1/files/{id}", s.handleConnOffer)
	mux.HandleFunc("POST /api/v1/verify", s.verify)
	mux.HandleFunc("POST /api/v1/verify/all", s.verifyAll)
	mux.HandleFunc("POST /api/v1/index/rebuild", s.rebuild)
	mux.HandleFunc("GET /api/v1/ledger/log", s.log)
	mux.HandleFunc("GET /api/v1/ledger/entry", s.entry)
	mux.HandleFunc("GET /api/v1/ledger/prove", s.prove)
	mux.HandleFunc("POST /api/v1/ledger/export", s.export)
	mux.HandleFunc("POST /api/v1/ledger/attach", s.attachProof)
	mux.HandleFunc("GET /api/v1/author", s.author)
	mux.HandleFunc("POST /api/v1/author/rotate", s.rotate)
	mux.HandleFunc("POST /api/v1/author/recover", s.recoverKeys)
	mux.HandleFunc("POST /api/v1/author/restored", s.confirmSoleWriter)
	mux.HandleFunc("POST /api/v1/author/sync", s.sync)
	mux.HandleFunc("POST /api/v1/author/retire", s.retire)
	mux.HandleFunc("POST /api/v1/revoke", s.revoke)
	mux.HandleFunc("POST /api/v1/author/propose", s.proposeKeys)
	mux.HandleFunc("POST /api/v1/ledger/append", s.appendProposal)
	mux.HandleFunc("POST /api/v1/endorse", s.endorse)
	mux.HandleFunc("POST /api/v1/attest", s.attest)
	mux.HandleFunc("POST /api/v1/vouch", s.vouch)
	mux.HandleFunc("POST /api/v1/transfer", s.transfer)
	mux.HandleFunc("POST /api/v1/accept", s.accept)
	mux.HandleFunc("GET /api/v1/witness", s.witness)
	mux.HandleFunc("GET /api/v1/witness/sighting", s.sighting)
	mux.HandleFunc("POST /api/v1/witness/policy", s.explainPolicy)
	s.statsRoutes(mux)
	s.savingsRoutes(mux)
	s.overviewRoutes(mux)
	s.cacheDetailsRoutes(mux)
	s.fetchesRoutes(mux)
	s.preheatRoutes(mux)
	s.loadsRoutes(mux)
	s.mountsRoutes(mux)
	s.imageRoutes(mux)
	s.removeRoutes(mux)
	s.fullNamesRoutes(mux)
	s.readmesRoutes(mux)
	s.sharesRoutes(mux)
	s.newsRoutes(mux)
	s.topRoutes(mux)
	s.journalRoutes(mux)
	s.allJournalsRoutes(mux)
	s.repositoriesRoutes(mux)
	s.storageRoutes(mux)
	s.trustRoutes(mux)
	s.standingRoutes(mux)
	s.claimsRoutes(mux)
	s.blocksRoutes(mux)
	s.sealedRoutes(mux)
	s.talkRoutes(mux)
	s.compareRoutes(mux)
	s.sticksRoutes(mux)
	s.networksRoutes(mux)
	s.audienceRoutes(mux)
	s.locateRoutes(mux)
	s.memberImagesRoutes(mux)
	s.limitsRoutes(mux)
	s.backupsRoutes(mux)
	s.stopRoutes(mux)
	s.pageRoutes(mux)
	mux.HandleFunc("GET /api/v1/clock", s.clock)
	mux.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, fmt.Errorf("%w: no such route: %s %s", ErrBadRequest, r.Method, r.URL.Path))
	})
	mux.HandleFunc("GET /healthz", s.healthz)
	mux.HandleFunc("GET /readyz", s.readyz)
	if s.Metrics != nil {
		mux.Handle("GET /metrics", s.Metrics)
	}
	if s.Events != nil {
		mux.Handle(eventsPath, s.Events)
	}
	s.publicRoutes(mux)
	return mux
}

// recoverPanics turns a handler's panic into an error response, and logs the stack.
func (s *server) recoverPanics(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			switch p := recover(); p {
			case nil:
			case http.ErrAbortHandler:
				panic(p)
			default:
				s.Log.Error("handler panicked", "path", r.URL.Path, "panic", p, "stack", string(debug.Stack()))
				writeError(w, errors.New("this is a bug in dockchain; the node's log shows where"))
			}
		}()
		next.ServeHTTP(w, r)
	})
}

func (s *server) healthz(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "ok")
}

func (s *server) readyz(w http.ResponseWriter, r *http.Request) {
	var report []string
	status := http.StatusOK
	for _, c := range s.Checks {
		switch err := c.Run(r.Context()); {
		case err == nil:
			report = append(report, c.Name+": ok")
		case c.Warning:
			report = append(report, c.Name+": warning: "+err.Error())
		default:
			status = http.StatusServiceUnavailable
			report = append(report, c.Name+": "+err.Error())
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	if r.URL.Query().Has("verbose") {
		for _, l := range report {
			fmt.Fprintln(w, l)
		}
	}
	if status == http.StatusOK {
		fmt.Fprintln(w, "ready")
	} else {
		fmt.Fprintln(w, "not ready")
	}
}

func (s *server) status(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (Status, error) {
		if r.URL.Query().Get("brief") == "true" && s.BriefStatus != nil {
			return s.BriefStatus()
		}
		site, err := s.isSiteRequest(r.URL.Query())
		if err != nil {
			return Status{}, err
		}
		status, err := s.backend.Status(ctx)
		if err == nil && site {
			status.Members, err = s.Site.SiteMembers(ctx)
		}
		for _, m := range status.Members {
			if m.Silent {
				status.Missed++
			}
		}
		return status, err
	})
}

func (s *server) clock(w http.ResponseWriter, r *http.Request) {
	respond(w, r, s.backend.Clock)
}

func (s *server) version(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, versionResponse{Version: s.Version, Revision: revision.Current})
}

func (s *server) peers(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (peersResponse, error) {
		peers, err := s.backend.Peers(ctx)
		return peersResponse{Peers: orEmpty(peers)}, err
	})
}

func (s *server) show(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (Shown, error) {
		ref := r.URL.Query().Get("ref")
		shown, err := s.backend.Show(ctx, ref)
		if !errors.Is(err, ErrNotFound) || s.Looker == nil || r.URL.Query().Get("look") != "true" {
			return shown, err
		}
		if errors.Is(err, errdefs.ErrNotCached) { // peers are not asked about other registries
			return shown, err
		}
		if err := s.Looker.Look(ctx, ref); err != nil {
			return shown, err
		}
		return s.backend.Show(ctx, ref)
	})
}

func (s *server) aliases(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (aliasesResponse, error) {
		aliases, err := s.backend.Aliases(ctx)
		return aliasesResponse{Aliases: orEmpty(aliases)}, err
	})
}

func (s *server) setAlias(w http.ResponseWriter, r *http.Request) {
	var req aliasRequest
	if err := readJSON(r, &req); err != nil {
		writeError(w, err)
		return
	}
	respondEmpty(w, s.backend.SetAlias(r.Context(), Alias{Name: r.PathValue("name"), Author: req.Author, Force: req.Force}))
}

func (s *server) removeAlias(w http.ResponseWriter, r *http.Request) {
	respondEmpty(w, s.backend.RemoveAlias(r.Context(), r.PathValue("name")))
}

func (s *server) connect(w http.ResponseWriter, r *http.Request) {
	var req connectRequest
	if err := readJSON(r, &req); err != nil {
		writeError(w, err)
		return
	}
	addr, err := typed.PeerAddress(req.Addr)
	if err != nil {
		if addr = typed.Word(req.Addr); !strings.HasPrefix(addr, "/") {
			writeError(w, fmt.Errorf("%w: %w", ErrBadRequest, err))
			return
		}
	}
	respondEmpty(w, s.backend.Connect(r.Context(), addr))
}

func (s *server) publish(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, func(ctx context.Context, req PublishRequest, progress func(Progress)) (Published, error) {
		offer := audiencerule.Offer{Releases: append([]string{req.As}, req.AlsoAs...), Keeper: req.Keeper}
		if err := s.guardAudience(w, r, offer); err != nil {
			return Published{}, err
		}
		return s.backend.Publish(ctx, req, progress)
	})
}

func (s *server) fetch(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, s.backend.Fetch)
}

func (s *server) rebuild(w http.ResponseWriter, r *http.Request) {
	stream(s, w, r, func(ctx context.Context, _ rebuildRequest, progress func(Progress)) (rebuildResponse, error) {
		n, err := s.backend.RebuildIndex(ctx, progress)
		return rebuildResponse{Entries: n}, err
	})
}

// respond writes the result or error of get as JSON.
func respond[T any](w http.ResponseWriter, r *http.Request, get func(context.Context) (T, error)) {
	v, err := get(r.Context())
	if err != nil {
		writeError(w, err)
		return
	}
	writeJSON(w, http.StatusOK, v)
}

// handleJSON decodes the request body, calls do, and writes the result or error as JSON.
func handleJSON[Req, Res any](w http.ResponseWriter, r *http.Request, do func(context.Context, Req) (Res, error)) {
	respond(w, r, func(ctx context.Context) (res Res, err error) {
		var req Req
		if err := readJSON(r, &req); err != nil {
			return res, err
		}
		return do(ctx, req)
	})
}

// respondEmpty writes err, or 204 No Content if err is nil.
func respondEmpty(w http.ResponseWriter, err error) {
	if err != nil {
		writeError(w, err)
		return
	}
	resetWriteDeadline(w)
	w.WriteHeader(http.StatusNoContent)
}

func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// readJSON reads a strict body: one object, known fields, nothing after it.
func readJSON(r *http.Request, into any) error {
	if t, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || t != "application/json" {
		return fmt.Errorf("%w: the body must be application/json", ErrBadRequest)
	}
	d := json.NewDecoder(http.MaxBytesReader(nil, r.Body, MaxBody))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return badBody(err)
	}
	switch _, err := d.Token(); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return badBody(err)
	}
	return fmt.Errorf("%w: data after the body's object", ErrBadRequest)
}

func badBody(err error) error {
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return fmt.Errorf("reading the body: %w: over %d bytes", ErrTooLarge, tooLarge.Limit)
	}
	return fmt.Errorf("%w: reading the body: %w", ErrBadRequest, err)
}
