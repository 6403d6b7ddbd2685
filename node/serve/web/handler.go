// Package web serves the node's web UI: three static files that use only the JSON API.
//
// Untrusted content (names, descriptions, READMEs, build steps) is inserted with textContent. The Content Security
// Policy stops the page from parsing strings as HTML, running other scripts, and contacting other hosts.
package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"path"
	"strings"
	"sync"
)

const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'"

// asset is a static file, ready to serve.
type asset struct {
	mediaType string
	plain     []byte
	gzipped   []byte
	etag      string
}

// assets builds the static files on first use, since compressing takes a few milliseconds.
var assets = sync.OnceValues(func() (map[string]asset, error) {
	all := map[string]asset{}
	for name, read := range map[string]func() ([]byte, error){
		"page.html": func() ([]byte, error) { return sources.ReadFile("page.html") },
		"page.css":  func() ([]byte, error) { return bundleStyles(sources, "page") },
		"page.js":   func() ([]byte, error) { return bundleScript(sources, "page/main.js") },
	} {
		kind := map[string]string{".html": "text/html", ".css": "text/css", ".js": "text/javascript"}[path.Ext(name)]
		text, err := read()
		if err != nil {
			return nil, err
		}
		sum := sha256.Sum256(text)
		all[name] = asset{kind + "; charset=utf-8", text, compressed(text), `"` + hex.EncodeToString(sum[:16]) + `"`}
	}
	return all, nil
})

func compressed(text []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // the level is valid
	_, _ = w.Write(text)                                  // writes to memory cannot fail
	_ = w.Close()
	return b.Bytes()
}

// Handler serves /, /page.js and /page.css. Other files, such as the favicon, get 204 No Content.
func Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := path.Base(r.URL.Path)
		if name == "/" {
			name = "page.html"
		}
		h := w.Header()
		h.Set("Content-Security-Policy", contentSecurityPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		all, err := assets()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		f, ok := all[name]
		if !ok { // the icon
			h.Set("Cache-Control", "max-age=86400")
			w.WriteHeader(http.StatusNoContent)
			return
		}
		h.Set("Cache-Control", "no-cache") // browsers revalidate with the ETag on every load
		h.Set("ETag", f.etag)
		h.Set("Vary", "Accept-Encoding")
		if r.Header.Get("If-None-Match") == f.etag {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		h.Set("Content-Type", f.mediaType)
		if acceptsGzip(r) {
			h.Set("Content-Encoding", "gzip")
			_, _ = w.Write(f.gzipped)
			return
		}
		_, _ = w.Write(f.plain)
	})
}

// acceptsGzip reports whether the client asks for gzip, as all browsers do.
func acceptsGzip(r *http.Request) bool {
	for _, one := range strings.Split(r.Header.Get("Accept-Encoding"), ",") {
		coding, quality, _ := strings.Cut(strings.TrimSpace(one), ";")
		if strings.EqualFold(strings.TrimSpace(coding), "gzip") {
			return strings.Trim(strings.ReplaceAll(quality, " ", ""), "0.") != "q="
		}
	}
	return false
}
