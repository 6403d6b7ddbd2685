package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// WebSeed provides the files of this node's image torrents for HTTP seeding (BEP 19):
//
//	GET /webseed/<alg>-<hex>/oci-layout
//	GET /webseed/<alg>-<hex>/index.json
//	GET /webseed/<alg>-<hex>/blobs/<alg>/<hex>
//	GET /webseed/<alg>-<hex>.torrent
//
// Each directory is an OCI image layout, named after the image's digest. Range requests are supported. Only content
// that peers could also download is served. The .torrent file lists this web seed under the address that the client
// used, so the client needs nothing else.
type WebSeed interface {
	// OpenLayout opens the file at path in an image's OCI layout. name is the image's digest, written as <alg>-<hex>.
	OpenLayout(ctx context.Context, name, path string) (seed.LayoutFile, error)
	// TorrentFile returns the .torrent file of an image. name is the image's digest, written as <alg>-<hex>.
	TorrentFile(ctx context.Context, name string) ([]byte, error)
}

// Turn is the web seed's rate limiter. It blocks until the given number of bytes may be sent to a client. It fails if
// uploads are currently suspended or ctx is done.
type Turn func(ctx context.Context, to netip.Addr, bytes int) error

const (
	// maxWebSeedTransfers is the maximum number of files that the node sends at once as an HTTP web seed for
	// BitTorrent clients.
	maxWebSeedTransfers = 64
	// webSeedStallTimeout is how long one write to a client that downloads an image file over HTTP may block.
	webSeedStallTimeout = 30 * time.Second
)

// Unlimited is the Turn that never waits.
func Unlimited(context.Context, netip.Addr, int) error { return nil }

// WebSeed adds the routes from which BitTorrent clients download, at the rate that turn allows.
func (m *Mux) WebSeed(files WebSeed, turn Turn) {
	transfers := make(chan struct{}, maxWebSeedTransfers)
	bounded := func(next http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			select {
			case transfers <- struct{}{}:
				defer func() { <-transfers }()
			default:
				w.Header().Set("Retry-After", "5")
				http.Error(w, "too many transfers at once", http.StatusServiceUnavailable)
				return
			}
			from, _ := netip.ParseAddrPort(r.RemoteAddr) // none on the unix socket
			send := func(n int) error { return turn(r.Context(), from.Addr(), n) }
			if err := send(0); err != nil {
				w.Header().Set("Retry-After", "60")
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			next(&throttledWriter{w, http.NewResponseController(w), send}, r)
		}
	}
	m.routes.Handle(api.RouteWebSeedFile.Pattern, bounded(func(w http.ResponseWriter, r *http.Request) {
		f, err := files.OpenLayout(r.Context(), r.PathValue("name"), r.PathValue("path"))
		if err != nil {
			writeError(w, err)
			return
		}
		defer f.Close()
		serveFile(w, r, f)
	}))
	m.routes.Handle(api.RouteWebSeedTorrent.Pattern, bounded(func(w http.ResponseWriter, r *http.Request) {
		name, ok := strings.CutSuffix(r.PathValue("file"), ".torrent")
		if !ok {
			http.NotFound(w, r)
			return
		}
		b, err := files.TorrentFile(r.Context(), name)
		if err != nil {
			writeError(w, err)
			return
		}
		if own := webSeedURL(r); own != "" {
			if b, err = metainfo.AddWebSeed(b, own); err != nil {
				writeError(w, err)
				return
			}
		}
		w.Header().Set("Content-Type", "application/x-bittorrent")
		w.Header().Set("Content-Disposition", `attachment; filename="`+name+`.torrent"`)
		_, _ = w.Write(b)
	}))
}

// webSeedURL returns the web seed's base URL as r's client sees it, or "" on the unix socket. It relies on the Host
// header, which guardHost has checked, and on X-Forwarded-Proto behind a TLS proxy.
func webSeedURL(r *http.Request) string {
	if local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr); local == nil || local.Network() == "unix" {
		return ""
	}
	u := url.URL{Scheme: "http", Host: r.Host, Path: webSeedPrefix + "/"}
	if r.TLS != nil || strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https") {
		u.Scheme = "https"
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); len(r.Host) > maxHost || (u.Port() != "" && (err != nil || port == 0)) {
		return ""
	}
	if again, err := url.Parse(u.String()); err != nil || again.Host != u.Host {
		return ""
	}
	return u.String()
}

// maxHost bounds a host and its port in bytes: a name in the DNS has at most 253.
const maxHost = 260

// serveFile sends f or a range of it, with no overall deadline.
func serveFile(w http.ResponseWriter, r *http.Request, f seed.LayoutFile) {
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("X-Content-Type-Options", "nosniff")
	if f.Digest != "" {
		h.Set("ETag", `"`+f.Digest.String()+`"`)
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // the server's deadline suits only short responses
	http.ServeContent(w, r, "", time.Time{}, f)
}

// throttledWriter waits for the rate limiter before each write, then extends the write deadline.
type throttledWriter struct {
	http.ResponseWriter
	rc   *http.ResponseController
	wait func(bytes int) error
}

// Unwrap returns the underlying ResponseWriter, so that http.ResponseController can reach its methods.
func (s *throttledWriter) Unwrap() http.ResponseWriter { return s.ResponseWriter }

func (s *throttledWriter) Write(b []byte) (int, error) {
	if err := s.wait(len(b)); err != nil {
		return 0, err
	}
	_ = s.rc.SetWriteDeadline(time.Now().Add(webSeedStallTimeout)) // not supported by recorders
	return s.ResponseWriter.Write(b)
}
