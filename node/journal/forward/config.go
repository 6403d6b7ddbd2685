package forward

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/webhook"
	"github.com/dockchains/dockchain/node/kv"
)

// Config says who is told, and of what.
type Config struct {
	Journal   Journal
	Endpoints []Endpoint
	// Source is the origin of the author's log, which names this machine to endpoints.
	Source string
	// Host is what this machine is called. Default: it is not told.
	Host string
	// Version is that of the program, for its name in requests.
	Version string
	// Signer gives the key that signs for the author now.
	Signer func() (ledger.Key, error)
	// Places has where each endpoint is.
	Places kv.Bucket
	// Now is the clock. Default time.Now.
	Now func() time.Time
	Log *slog.Logger
}

// The formats of what is sent.
const (
	CloudEvents = "cloudevents"
	OTLP        = "otlp"
	Text        = "text" // a plain line, of a [Sender] alone
)

// Endpoint is somebody who is told what the journal has.
type Endpoint struct {
	// Name is that of its place in the journal, which it keeps through restarts.
	Name string
	// URL is where batches are posted, http or https. Redirects are not followed. With the
	// format otlp, /v1/logs is put behind it where it does not end so.
	URL string
	// Format is "cloudevents" (default) or "otlp".
	Format string
	// FromStart begins a new endpoint with the oldest entry that is kept, and not with the
	// next one to come.
	FromStart bool
	// Disabled leaves it out; it keeps its place.
	Disabled bool
	// Headers are sent with each request.
	Headers map[string][]string
	// Token is sent as a bearer token, if there is one.
	Token string
	// CA holds certificates in PEM that vouch for the endpoint's, in place of the
	// system's.
	CA []byte
	// Timeout bounds one request. Default 10 s.
	Timeout time.Duration
	// Backoff is the pause after a failure; from the Threshold-th in a row on it
	// doubles each time, up to five minutes. Default 1 s and 10.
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
