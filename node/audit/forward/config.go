package forward

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/webhook"
)

// Config configures the forwarding of a journal to HTTP endpoints.
type Config struct {
	Journal   Journal
	Endpoints []Endpoint
	// Source identifies this machine to endpoints. It is the name (checkpoint origin) of the node's author log.
	Source string
	// Host is the host name to include in events. If empty, it is omitted.
	Host string
	// Version is the program version, sent in the User-Agent header and in OTLP metadata.
	Version string
	// Signer returns the author's current signing key.
	Signer func() (ledger.Key, error)
	// Places stores each endpoint's position in the journal.
	Places kv.Bucket
	// Now is the clock. Default time.Now.
	Now func() time.Time
	Log *slog.Logger
	// Sockets replaces the operating system's sockets in this module's tests. Default nil.
	Sockets sockets.Stack
}

// Values of Endpoint.Format.
const (
	CloudEvents = "cloudevents"
	OTLP        = "otlp"
	Text        = "text" // one line of plain text; only for a [Sender]
)

// Endpoint configures an HTTP receiver of journal entries.
type Endpoint struct {
	// Name identifies the endpoint. Its position in the journal is saved under this name across restarts.
	Name string
	// URL is the http or https address that batches are posted to. Redirects are not followed. For the format otlp,
	// /v1/logs is appended if it is missing.
	URL string
	// Format is "cloudevents" (default) or "otlp".
	Format string
	// FromStart makes a new endpoint start with the oldest stored entry. By default it gets only new entries.
	FromStart bool
	// Disabled pauses delivery. The endpoint's position is kept.
	Disabled bool
	// Headers are sent with each request.
	Headers map[string][]string
	// Token is sent as a bearer token, if there is one.
	Token string
	// CA holds PEM certificates that are trusted for this endpoint instead of the system roots.
	CA []byte
	// Timeout bounds one request. Default 10 s.
	Timeout time.Duration
	// Backoff is the delay after a failure. After Threshold consecutive failures it doubles each time, up to five
	// minutes. Defaults: 1 s and 10.
	Backoff   time.Duration
	Threshold int
}

func setDefault[T comparable](v *T, byDefault T) {
	var zero T
	if *v == zero {
		*v = byDefault
	}
}

func (e Endpoint) withDefaults() Endpoint {
	setDefault(&e.Format, CloudEvents)
	setDefault(&e.Timeout, 10*time.Second)
	setDefault(&e.Backoff, time.Second)
	setDefault(&e.Threshold, 10)
	return e
}

// Validate returns all problems of the endpoints for a [Service], joined.
func Validate(endpoints []Endpoint) error { return validate(endpoints, CloudEvents, OTLP) }

// ValidateSenders is like [Validate] for the endpoints of a [Sender], which may also use the format [Text].
func ValidateSenders(endpoints []Endpoint) error { return validate(endpoints, CloudEvents, OTLP, Text) }

func validate(endpoints []Endpoint, formats ...string) error {
	nameOf := func(e Endpoint) string { return e.Name }
	return webhook.ValidateEndpoints(endpoints, nameOf, func(e Endpoint) error { return e.validate(formats) })
}

// validate checks every setting except the name, which [webhook.ValidateEndpoints] checks.
func (e Endpoint) validate(formats []string) error {
	var errs []error
	if _, err := e.target(); err != nil {
		errs = append(errs, err)
	}
	if e.Format != "" && !slices.Contains(formats, e.Format) {
		last := len(formats) - 1
		errs = append(errs, fmt.Errorf("format: %q: use %s or %s", e.Format, strings.Join(formats[:last], ", "), formats[last]))
	}
	if e.Timeout < 0 || e.Backoff < 0 {
		errs = append(errs, errors.New("timeout, backoff: must be times"))
	}
	if e.Threshold < 0 {
		errs = append(errs, errors.New("threshold: must be a number, 1 or more"))
	}
	if _, err := webhook.ParseCA(e.CA); err != nil {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// target returns the URL that is requested and signed. It is normalized so that receivers can reconstruct it:
// it has a lower-case host and a path, and neither a default port nor a fragment.
func (e Endpoint) target() (*url.URL, error) {
	u, err := webhook.ParseURL(e.URL)
	if err != nil {
		return nil, err
	}
	if u.Hostname() == "" { // only a port
		return nil, webhook.ErrUnsupportedURL
	}
	u.Host = strings.ToLower(u.Host)
	if port := u.Port(); port == "" || port == map[string]string{"http": "80", "https": "443"}[u.Scheme] {
		u.Host = strings.TrimSuffix(u.Host, ":"+port)
	}
	if e.Format == OTLP && !strings.HasSuffix(u.Path, "/v1/logs") {
		u = u.JoinPath("v1/logs")
	}
	if u.Path == "" {
		u.Path = "/"
	}
	u.Fragment, u.RawFragment = "", ""
	return u, nil
}
