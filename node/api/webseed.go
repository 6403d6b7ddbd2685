package api

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// WebSeed gives the files of image torrents (BEP 19) that this node seeds:
//
//	GET /webseed/<alg>-<hex>/oci-layout
//	GET /webseed/<alg>-<hex>/index.json
//	GET /webseed/<alg>-<hex>/blobs/<alg>/<hex>
//	GET /webseed/<alg>-<hex>.torrent
//
// Ranges are served. The directory is an OCI image layout; its name is the digest
// of the image. Nothing else is given than to peers. The .torrent file names this web seed,
// by the address that it was asked at, so that it is enough for any client.
type WebSeed interface {
	// OpenLayout opens a file of an image's layout.
	OpenLayout(ctx context.Context, name, path string) (images.LayoutFile, error)
	// TorrentFile is the .torrent file of an image.
	TorrentFile(ctx context.Context, name string) ([]byte, error)
}

// Turn waits until so many bytes may be sent to a client of the web seed. Its error
// says that nothing is given now, or why ctx ended.
type Turn func(ctx context.Context, to netip.Addr, bytes int) error

const (
	// maxWebSeedTransfers bounds the files sent at once.
	maxWebSeedTransfers = 64
	// webSeedStallTimeout is how long a client may take for the next piece of a file.
	webSeedStallTimeout = 30 * time.Second
)

func (s *server) webSeedRoutes(mux *router) {
	turn := s.Turn
	if turn == nil {
		turn = func(context.Context, netip.Addr, int) error { return nil }
	}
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
	mux.HandleFunc("GET "+webSeedPrefix+"/{name}/{path...}", bounded(func(w http.ResponseWriter, r *http.Request) {
		f, err := s.WebSeed.OpenLayout(r.Context(), r.PathValue("name"), r.PathValue("path"))
		if err != nil {
			writeError(w, err)
			return
		}
		defer f.Close()
		serveFile(w, r, f)
	}))
	mux.HandleFunc("GET "+webSeedPrefix+"/{file}", bounded(func(w http.ResponseWriter, r *http.Request) {
		name, ok := strings.CutSuffix(r.PathValue("file"), ".torrent")
		if !ok {
			http.NotFound(w, r)
			return
		}
		b, err := s.WebSeed.TorrentFile(r.Context(), name)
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

// webSeedURL is where the client that asks finds the images of this node, by the address
// that it asked: the guards let only those through that are this node's. A proxy before the
// node tells by X-Forwarded-Proto that it speaks TLS. It is empty on the unix socket.
func webSeedURL(r *http.Request) string {
	if local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr); local == nil || local.Network() == "unix" {
		return ""
	}
	u := url.URL{Scheme: "http", Host: r.Host, Path: webSeedPrefix + "/"}
	if r.TLS != nil || strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https") {
		u.Scheme = "https"
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); len(r.Host) > maxHost || u.Port() != "" && (err != nil || port == 0) {
		return ""
	}
	if again, err := url.Parse(u.String()); err != nil || again.Host != u.Host {
		return ""
	}
	return u.String()
}

// maxHost bounds a host and its port in bytes: a name in the DNS has at most 253.
const maxHost = 260

// serveFile sends a file or a range of it, for as long as the client goes on taking.
func serveFile(w http.ResponseWriter, r *http.Request, f images.LayoutFile) {
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("X-Content-Type-Options", "nosniff")
	if f.Digest != "" {
		h.Set("ETag", `"`+f.Digest.String()+`"`)
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // those of the server are for short answers
	http.ServeContent(w, r, "", time.Time{}, f)
}

// A throttledWriter waits for the turn of each step of a long answer, and then gives the client
// time for it.
type throttledWriter struct {
	http.ResponseWriter
	rc   *http.ResponseController
	wait func(bytes int) error
}

// Unwrap is for http.ResponseController.
func (s *throttledWriter) Unwrap() http.ResponseWriter { return s.ResponseWriter }

func (s *throttledWriter) Write(b []byte) (int, error) {
	if err := s.wait(len(b)); err != nil {
		return 0, err
	}
	_ = s.rc.SetWriteDeadline(time.Now().Add(webSeedStallTimeout)) // not supported by recorders
	return s.ResponseWriter.Write(b)
}
