package guests

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/answers"
	"github.com/dockchains/dockchain/node/internal/rules"
	"github.com/dockchains/dockchain/node/kv"
)

// Surroundings is what the door needs of the node beside its images.
type Surroundings struct {
	// Dir keeps the account at the authority and its certificates.
	Dir string
	// Certificate is that of Config.Cert, and IsUser checks a login of Config.Htpasswd. Without these they are nil.
	Certificate func() (*tls.Certificate, error)
	IsUser      func(ctx context.Context, name, password string) bool
	// Rate is how many bytes a second guests get together, 0 for no limit, and whether they get no layers now.
	Rate func() (bytes int64, paused bool)
	// Observe counts for the statistics.
	Observe func(context.Context, answers.RegistryEvent)
}

// Door answers guests.
type Door struct {
	settings
	Surroundings
	images Images
	author ledger.AuthorID
	now    func() time.Time
	log    *slog.Logger

	visitors *visitors
	traffic  *traffic
	places   chan struct{} // a token for each request that is being answered
	tls      certificates  // nil: plain HTTP
	conns    connections

	mu       sync.Mutex
	listener net.Listener // nil while it cannot be opened
	trouble  error        // why not

	requests [600]atomic.Int64 // by status
}

// New opens the door. A port that is taken is no error: Run tries again, and Status says so.
func New(r *rules.Room, cfg Config, around Surroundings, log *slog.Logger) (*Door, error) {
	s, err := cfg.settle()
	if err != nil {
		return nil, err
	}
	shown := &Shown{Room: r, patterns: s.show, authors: map[ledger.AuthorID]*catalogue{}}
	return newDoor(s, around, shown, r.Me.ID, r.Store.Storage(), r.Now, log), nil
}

func newDoor(s settings, around Surroundings, images Images, author ledger.AuthorID, kept kv.Bucket, now func() time.Time, log *slog.Logger) *Door {
	d := &Door{
		settings: s, Surroundings: around, images: images, author: author, now: now, log: log.With("component", "guests"),
		visitors: newVisitors(s.Pulls), places: make(chan struct{}, inAll),
	}
	d.traffic = newTraffic(s.Traffic, kept, now, d.log)
	d.tls = d.newCertificates()
	d.listen()
	return d
}

// route is a path of the door. All take GET and HEAD, and nothing else.
type route struct {
	// Pattern has NAME for a repository, which may have slashes, and * for the last part.
	pattern string
	answer  func(*Door, *request) error
	cost    int  // of what an address may ask
	isOpen  bool // also without the password
}

// routes are tried in this order.
func routes() []route {
	return []route{
		{"/v2/", (*Door).ping, 1, false},
		{"/v2/_catalog", (*Door).catalog, pageCost, false},
		{"/v2/NAME/manifests/*", (*Door).manifest, 1, false},
		{"/v2/NAME/blobs/*", (*Door).blob, 1, false},
		{"/v2/NAME/referrers/*", (*Door).referrers, 1, false},
		{"/v2/NAME/tags/list", (*Door).tags, pageCost, false},
		{"/v1/_ping", (*Door).pingSearch, 1, true},
		{"/v1/search", (*Door).search, pageCost, false},
		{"/.well-known/dockchain", (*Door).wellKnown, 1, true},
		{"/robots.txt", (*Door).robots, 1, true},
		{"/_/style.css", (*Door).style, 1, true},
		{"/", (*Door).frontPage, pageCost, false},
		{"/NAME", (*Door).imagePage, pageCost, false},
	}
}

// match takes a path apart.
func (r route) match(path string) (name, last string, ok bool) {
	before, after, hasName := strings.Cut(r.pattern, "NAME")
	if !hasName {
		return "", "", path == r.pattern
	}
	if path, ok = strings.CutPrefix(path, before); !ok {
		return "", "", false
	}
	after, hasLast := strings.CutSuffix(after, "*")
	if i := strings.LastIndexByte(path, '/') + 1; hasLast {
		path, last = path[:i], path[i:]
	}
	name, ok = strings.CutSuffix(path, after)
	return name, last, ok
}

// request is one with what is known about it.
type request struct {
	*http.Request
	w          *writer
	from       *visitor
	name, last string
}

// isOfProgram reports whether an answer is for a client of registries, and not for a browser.
func (q *request) isOfProgram() bool {
	return strings.HasPrefix(q.URL.Path, "/v2/") || strings.HasPrefix(q.URL.Path, "/v1/")
}

const policy = "default-src 'none'; style-src 'self'; form-action 'self'; frame-ancestors 'none'"

// ServeHTTP implements http.Handler.
func (d *Door) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	q := &request{Request: req, w: newWriter(req.Context(), w, d), from: d.visitors.of(d.addressOf(req))}
	defer func() { // the server's own report would have the guest's address
		if fault := recover(); fault != nil {
			d.log.Error("a request of a guest met a defect", "panic", fault, "stack", string(debug.Stack()))
			panic(http.ErrAbortHandler)
		}
	}()
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "private, no-cache") // a proxy's copy would outlive a block
	if q.isOfProgram() {
		h.Set("Docker-Distribution-Api-Version", "registry/2.0")
		h.Set("Dockchain-Author", string(d.author))
	}
	if err := d.answer(q); err != nil && q.w.status == 0 {
		d.refuse(q, err)
	}
	d.requests[min(max(q.w.status, http.StatusOK), len(d.requests)-1)].Add(1)
}

func (d *Door) answer(q *request) error {
	var r route
	for _, r = range routes() {
		var ok bool
		if q.name, q.last, ok = r.match(q.URL.Path); ok {
			break
		}
	}
	if wait := q.from.ask(r.cost); wait > 0 {
		return tooMany(wait, "your address has sent too many requests; try again in %s", inWords(wait))
	}
	switch host, _, _ := strings.Cut(strings.ToLower(q.Host), ":"); {
	case strings.TrimSuffix(host, ".") != d.host:
		return &refusal{status: http.StatusMisdirectedRequest, code: "UNSUPPORTED", text: "this server has another name; a proxy must pass on the header Host"}
	case q.Method != http.MethodGet && q.Method != http.MethodHead:
		q.w.Header().Set("Allow", "GET, HEAD")
		return &refusal{status: http.StatusMethodNotAllowed, code: "UNSUPPORTED", text: "guests can only pull here"}
	case len(q.RequestURI) > maxURI || strings.Contains(strings.ToLower(q.URL.RawPath), "%2f"):
		return errHidden
	}
	leave, err := d.enter(q)
	if err != nil {
		return err
	}
	defer leave()
	if d.IsUser != nil && !r.isOpen {
		if name, password, _ := q.BasicAuth(); name == "" || !d.IsUser(q.Context(), name, password) {
			if name != "" {
				q.from.ask(passwordCost)
			}
			q.w.Header().Set("WWW-Authenticate", `Basic realm="dockchain", charset="UTF-8"`)
			return &refusal{status: http.StatusUnauthorized, code: "UNAUTHORIZED", text: "this node needs a user name and a password: docker login " + d.Name}
		}
	}
	if d.traffic.left() <= 0 {
		return d.overBudget(Image{})
	}
	return r.answer(d, q)
}

// maxURI has room for the longest name with a digest, and a search.
const maxURI = 1024

// enter waits for a place among the requests that are answered. Clients ask for all layers of an image at once, and
// would give up the whole pull if some were refused.
func (d *Door) enter(q *request) (leave func(), err error) {
	ctx, cancel := context.WithTimeout(q.Context(), d.Patience)
	defer cancel()
	select {
	case q.from.places <- struct{}{}:
	case <-ctx.Done():
		return nil, tooMany(d.Patience, "your address has %d downloads running; try again when one has ended%s", perAddress, d.elsewhereOf(q))
	}
	select {
	case d.places <- struct{}{}:
	case <-ctx.Done():
		<-q.from.places
		return nil, tooMany(time.Minute, "this node serves %d downloads already; try again in a minute%s", inAll, d.elsewhereOf(q))
	}
	rest := d.conns.work(q.Context())
	return func() { rest(); <-d.places; <-q.from.places }, nil
}

// addressOf believes a proxy about the last address that it names, which is the one that it saw itself.
func (d *Door) addressOf(req *http.Request) netip.Addr {
	peer, _ := netip.ParseAddrPort(req.RemoteAddr)
	named := req.Header.Values("X-Forwarded-For")
	if len(named) == 0 || !d.isProxy(peer.Addr()) {
		return peer.Addr()
	}
	last := named[len(named)-1]
	last = strings.TrimSpace(last[strings.LastIndexByte(last, ',')+1:])
	if a, err := netip.ParseAddr(last); err == nil {
		return a
	}
	if a, err := netip.ParseAddrPort(last); err == nil {
		return a.Addr()
	}
	return peer.Addr()
}

func (d *Door) isProxy(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	return d.isPlain && (a.IsLoopback() || slices.ContainsFunc(d.proxies, func(p netip.Prefix) bool { return p.Contains(a) }))
}

// repository finds the one that a request names.
func (d *Door) repository(q *request) (Repository, error) {
	if len(q.name) > 255 || !nameGrammar().MatchString(q.name) {
		return nil, errHidden
	}
	return d.images.Repository(q.Context(), q.name)
}

func (d *Door) wellKnown(q *request) error {
	return q.send(http.StatusOK, "text/plain; charset=utf-8", fmt.Appendln(nil, d.author))
}

func (d *Door) robots(q *request) error {
	return q.send(http.StatusOK, "text/plain; charset=utf-8", []byte("User-agent: *\nDisallow: /v1/\nDisallow: /v2/\n"))
}

// Close closes the listener, and saves the count of the day.
func (d *Door) Close() error {
	d.traffic.save()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.listener != nil {
		if err := d.listener.Close(); !errors.Is(err, net.ErrClosed) {
			return err
		}
	}
	return nil
}
