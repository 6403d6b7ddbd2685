package httpapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/api/revision"
)

// Handler returns the API handler for b, without access checks. Wrap it in Door.API or GuardSocket before serving it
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
	s.pushListenerRoutes(mux)
	s.pageRoutes(mux)
	mux.HandleFunc("GET /api/v1/clock", s.clock)
	mux.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, fmt.Errorf("%w: no such route: %s %s", api.ErrBadRequest, r.Method, r.URL.Path))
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

func (s *server) status(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.Status, error) {
		if r.URL.Query().Get("brief") == "true" && s.BriefStatus != nil {
			return s.BriefStatus()
		}
		site, err := s.isSiteRequest(r.URL.Query())
		if err != nil {
			return api.Status{}, err
		}
		status, err := s.backend.Node.Status(ctx)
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
	respond(w, r, s.backend.Peers.Clock)
}

func (s *server) version(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, api.VersionResponseBody{Version: s.Version, Revision: revision.Current})
}

func (s *server) peers(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.PeersResponseBody, error) {
		peers, err := s.backend.Node.ListPeers(ctx)
		return api.PeersResponseBody{Peers: orEmpty(peers)}, err
	})
}

func (s *server) show(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.Shown, error) {
		ref := r.URL.Query().Get("ref")
		shown, err := s.backend.Images.Show(ctx, ref)
		if !errors.Is(err, api.ErrNotFound) || s.Looker == nil || r.URL.Query().Get("look") != "true" {
			return shown, err
		}
		if errors.Is(err, api.ErrNotCached) { // peers are not asked about other registries
			return shown, err
		}
		if err := s.Looker.Look(ctx, ref); err != nil {
			return shown, err
		}
		return s.backend.Images.Show(ctx, ref)
	})
}

func (s *server) aliases(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.AliasesResponseBody, error) {
		aliases, err := s.backend.Catalog.Aliases(ctx)
		return api.AliasesResponseBody{Aliases: orEmpty(aliases)}, err
	})
}

func (s *server) setAlias(w http.ResponseWriter, r *http.Request) {
	var req api.AliasRequestBody
	if err := readJSON(r, &req); err != nil {
		writeError(w, err)
		return
	}
	respondEmpty(w, s.backend.People.SetAlias(r.Context(), api.Alias{Name: r.PathValue("name"), Author: req.Author, Force: req.Force}))
}

func (s *server) removeAlias(w http.ResponseWriter, r *http.Request) {
	respondEmpty(w, s.backend.People.RemoveAlias(r.Context(), r.PathValue("name")))
}

func (s *server) connect(w http.ResponseWriter, r *http.Request) {
	var req api.ConnectRequestBody
	if err := readJSON(r, &req); err != nil {
		writeError(w, err)
		return
	}
	addr, err := typed.PeerAddress(req.Addr)
	if err != nil {
		if addr = typed.Word(req.Addr); !strings.HasPrefix(addr, "/") {
			writeError(w, fmt.Errorf("%w: %w", api.ErrBadRequest, err))
			return
		}
	}
	respondEmpty(w, s.backend.Peers.Connect(r.Context(), addr))
}

func (s *server) publish(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, func(ctx context.Context, req api.PublishRequest, progress func(api.Progress)) (api.Published, error) {
		offer := audiencerule.Offer{Releases: append([]string{req.As}, req.AlsoAs...), Keeper: req.Keeper}
		if err := s.guardAudience(w, r, offer); err != nil {
			return api.Published{}, err
		}
		return s.backend.Images.Publish(ctx, req, progress)
	})
}

func (s *server) fetch(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, s.backend.Node.Fetch)
}

func (s *server) rebuild(w http.ResponseWriter, r *http.Request) {
	stream(s, w, r, func(ctx context.Context, _ api.RebuildRequestBody, progress func(api.Progress)) (api.RebuildResponseBody, error) {
		n, err := s.backend.Catalog.RebuildIndex(ctx, progress)
		return api.RebuildResponseBody{Entries: n}, err
	})
}
