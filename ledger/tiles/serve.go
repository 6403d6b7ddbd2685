package tiles

import (
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

// Handlers serves the logs of all authors, each below /<author>/.
func Handlers(s Source, report func(error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		author, err := ledger.ParseAuthorID(name)
		if err != nil {
			http.Error(w, http.StatusText(http.StatusNotFound), http.StatusNotFound)
			return
		}
		serve(w, r, Of(s, author), path, report)
	})
}

// tileCacheControl is the Cache-Control header for tiles. C2SP treats tiles as immutable, but these can change when an
// author recovers from key theft and replaces the thief's entries.
const tileCacheControl = "public, max-age=300"

func serve(w http.ResponseWriter, r *http.Request, l Log, path string, report func(error)) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed)
		return
	}
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if path == "checkpoint" {
		b, err := l.Checkpoint()
		if err != nil {
			writeError(w, err, report)
			return
		}
		w.Header().Set("Cache-Control", "no-cache")
		send(w, "text/plain; charset=utf-8", b)
		return
	}
	p, err := ParsePath(path)
	if err != nil {
		writeError(w, err, report)
		return
	}
	b, err := l.Tile(r.Context(), p)
	if err != nil {
		writeError(w, err, report)
		return
	}
	gzipped := p.Entries && acceptsGzip(r)
	tag := etagOf(b, gzipped)
	w.Header().Set("Cache-Control", tileCacheControl)
	w.Header().Set("ETag", tag)
	if p.Entries {
		w.Header().Set("Vary", "Accept-Encoding")
	}
	if strings.Contains(r.Header.Get("If-None-Match"), tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	if gzipped {
		sendCompressed(w, b)
		return
	}
	send(w, "application/octet-stream", b)
}

// etagOf returns the ETag for the response body b. gzipped means that it is sent gzip-encoded.
func etagOf(b []byte, gzipped bool) string {
	sum := sha256.Sum256(b)
	if gzipped {
		return fmt.Sprintf(`"%x-gzip"`, sum[:16])
	}
	return fmt.Sprintf(`"%x"`, sum[:16])
}

func send(w http.ResponseWriter, mediaType string, b []byte) {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Content-Length", strconv.Itoa(len(b)))
	_, _ = w.Write(b)
}

func sendCompressed(w http.ResponseWriter, b []byte) {
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Encoding", "gzip")
	z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	_, _ = z.Write(b)
	_ = z.Close()
}

// acceptsGzip reports whether r's Accept-Encoding header lists gzip with a non-zero weight.
func acceptsGzip(r *http.Request) bool {
	for item := range strings.SplitSeq(strings.Join(r.Header.Values("Accept-Encoding"), ","), ",") {
		name, weight, _ := strings.Cut(item, ";")
		if strings.TrimSpace(name) == "gzip" {
			return strings.Trim(weight, " q=0.") != "" || weight == ""
		}
	}
	return false
}

func writeError(w http.ResponseWriter, err error, report func(error)) {
	status := http.StatusInternalServerError
	if errors.Is(err, ErrBadPath) || errors.Is(err, ledger.ErrNotFound) || errors.Is(err, ledger.ErrUnknownAuthor) {
		status = http.StatusNotFound
	} else if report != nil {
		report(err)
	}
	http.Error(w, http.StatusText(status), status)
}
