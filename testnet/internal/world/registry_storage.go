package world

import (
	"crypto/rand"
	"crypto/tls"
	"net/http"
	"time"

	"github.com/opencontainers/go-digest"
)

// storagePrefix turns a registry's name into that of its object storage. Both share a Host, and all faults.
const storagePrefix = "storage-"

type signedAddress struct {
	blob    digest.Digest
	expires time.Time
}

// Downloads counts the GET requests for one blob, except those for its first byte, with which nodes check access.
type Downloads struct {
	Served     int
	MostAtOnce int
	Redirected int // to storage
	Expired    int // refused by storage
	Refused    int // with 429

	running int
}

// Downloads returns the counters of a blob.
func (r *Registry) Downloads(d digest.Digest) Downloads {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.downloads[d]
}

// UseStorage redirects downloads of blobs to signed addresses. These need no token, and answer 403 after lifetime.
func (r *Registry) UseStorage(lifetime time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addressLifetime = lifetime
}

// LimitDownloads answers 429, without Retry-After, while n downloads of the same blob are running.
func (r *Registry) LimitDownloads(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.downloadLimit = n
}

// OfferHTTP2 lets new connections use HTTP/2.
func (r *Registry) OfferHTTP2() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.http2 = true
}

func (r *Registry) withProtocols(cfg *tls.Config) *tls.Config {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.http2 {
		cfg = cfg.Clone()
		cfg.NextProtos = []string{"h2", "http/1.1"}
	}
	return cfg
}

// redirectHandler signs an address for a blob. The caller holds r.mu.
func (r *Registry) redirectHandler(d digest.Digest) http.HandlerFunc {
	signature := rand.Text()
	r.addresses[signature] = signedAddress{d, time.Now().Add(r.addressLifetime)}
	return func(w http.ResponseWriter, req *http.Request) {
		if isDownload(req) {
			r.count(d, func(n *Downloads) { n.Redirected++ })
		}
		to := "https://" + storagePrefix + r.Name + "/" + d.Encoded() + "?signature=" + signature
		http.Redirect(w, req, to, http.StatusTemporaryRedirect)
	}
}

// storageHandler checks a signed address. The caller holds r.mu.
func (r *Registry) storageHandler(req *http.Request) http.HandlerFunc {
	address := r.addresses[req.URL.Query().Get("signature")]
	if time.Now().Before(address.expires) {
		return r.downloadHandler(address.blob)
	}
	return func(w http.ResponseWriter, _ *http.Request) {
		r.count(address.blob, func(n *Downloads) { n.Expired++ })
		http.Error(w, "Request has expired", http.StatusForbidden)
	}
}

// downloadHandler sends a blob, unless too many downloads are running.
func (r *Registry) downloadHandler(d digest.Digest) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		if isDownload(req) {
			if !r.admit(d) {
				writeError(w, req, http.StatusTooManyRequests)
				return
			}
			defer r.count(d, func(n *Downloads) { n.running-- })
		}
		r.blobHandler(d, "application/octet-stream")(w, req)
	}
}

func isDownload(req *http.Request) bool {
	return req.Method == http.MethodGet && req.Header.Get("Range") != "bytes=0-0"
}

func (r *Registry) admit(d digest.Digest) (ok bool) {
	r.count(d, func(n *Downloads) {
		if ok = r.downloadLimit == 0 || n.running < r.downloadLimit; !ok {
			n.Refused++
			return
		}
		n.Served++
		n.running++
		n.MostAtOnce = max(n.MostAtOnce, n.running)
	})
	return ok
}

// count changes the counters of a blob under the lock.
func (r *Registry) count(d digest.Digest, change func(*Downloads)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.downloads[d]
	change(&n)
	r.downloads[d] = n
}
