// Package timestamps obtains trusted timestamps for this node's log and journal. It submits their checkpoints to RFC
// 3161 authorities and OpenTimestamps calendars, and stores the results (package dated) in the log or with the
// journal. Only a hash leaves the machine. Package authorlog verifies the timestamps of all authors.
//
// For Bitcoin, the node asks four public calendars, and two must answer. A failed service is retried after 20 minutes.
// dockchain_timestamps_total counts the requests.
//
// The bucket store.Storage has one record per service for the log, and one for the journal:
//
//	dating/log/http://timestamp.example   -> jobState
//	dating/journal/bitcoin                -> jobState
//
// The record is saved before each request and again with the response, so a crash neither loses a timestamp nor causes
// an extra request.
package timestamps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/store"
)

// Bitcoin is the service name that selects the OpenTimestamps calendars.
const Bitcoin = "bitcoin"

// Config selects the timestamp services to use, and the timestamps to trust.
type Config struct {
	// Services are URLs of timestamp authorities (RFC 3161), or "bitcoin". Default: none.
	Services []string
	// Roots is a PEM file with root certificates of timestamp authorities, in addition to the built-in ones.
	Roots string
	// Calendars are URLs of OpenTimestamps calendars. Default: four public ones.
	Calendars []string
	// Server is the URL of an Esplora server that provides Bitcoin block headers. Default: two public ones.
	Server string
	// Headers is a file of 80-byte Bitcoin block headers. If set, only blocks in that file are trusted.
	Headers string
	// Every is how often the node checks for new entries to timestamp. Default 5 s.
	Every time.Duration
	// Patience is the timeout of a request to a service. Default 20 s.
	Patience time.Duration
}

// Validate returns all errors in the settings, joined.
func (c Config) Validate() error {
	var errs []error
	check := func(flag string, all ...string) {
		for _, text := range all {
			if u, err := url.Parse(text); err != nil || u.Hostname() == "" || (u.Scheme != "http" && u.Scheme != "https") {
				errs = append(errs, fmt.Errorf("%s: %q is not an http or https URL", flag, text))
			}
		}
	}
	check("timestamp", slices.DeleteFunc(c.services(), func(s string) bool { return s == Bitcoin })...)
	check("bitcoin-calendar", c.Calendars...)
	check("bitcoin-server", c.servers()...)
	if len(c.services()) > maxServices {
		errs = append(errs, fmt.Errorf("timestamp: use at most %d services", maxServices))
	}
	return errors.Join(errs...)
}

const maxServices = 6

func (c Config) services() (all []string) {
	for _, s := range strings.FieldsFunc(strings.Join(c.Services, " "), func(r rune) bool { return r == ' ' || r == ',' }) {
		if s = typed.Word(s); strings.EqualFold(s, Bitcoin) {
			s = Bitcoin
		}
		if s != "" && !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all
}

// calendars returns the URLs of the OpenTimestamps servers to use. The defaults are individual calendar servers rather
// than pool addresses. A pool responds with another URL to poll, and this package never follows a URL from a response.
func (c Config) calendars() []string {
	if len(c.Calendars) > 0 {
		return c.Calendars
	}
	return []string{
		"https://alice.btc.calendar.opentimestamps.org", "https://bob.btc.calendar.opentimestamps.org",
		"https://finney.calendar.eternitywall.com", "https://btc.calendar.catallaxy.com",
	}
}

func (c Config) servers() []string {
	if c.Server != "" {
		return []string{c.Server}
	}
	return []string{"https://blockstream.info/api", "https://mempool.space/api"}
}

// Deps are the dependencies of [Stamper].
type Deps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Clock     clock.Source
	Journal   *journal.Journal
	Validator *authorlog.Validator
	Dates     *authorlog.Dates
	Catalog   *authorlog.Catalog
	Signer    *signing.Signer
	Sockets   sockets.Stack // nil for the operating system's
}

// Stamper requests timestamps for this node's log and journal.
type Stamper struct {
	deps   Deps
	cfg    Config
	log    *slog.Logger
	client *http.Client
	jobs   []*job

	mu      sync.Mutex
	results map[Result]int64
}

// Result is the key of a request counter: a service and an outcome (dated, pending or failed).
type Result struct{ Service, Result string }

// New returns a Stamper. It sends no request before Run.
func New(cfg Config, deps Deps, log *slog.Logger) *Stamper {
	d := &Stamper{
		deps:    deps,
		cfg:     cfg,
		log:     log.With("component", "dating"),
		results: map[Result]int64{},
	}
	d.client = &http.Client{
		Timeout: cmp.Or(cfg.Patience, 20*time.Second),
		Transport: &http.Transport{
			DialContext:            sockets.DialFunc(deps.Sockets, net.Dialer{}),
			ForceAttemptHTTP2:      true,
			Proxy:                  http.ProxyFromEnvironment,
			DisableKeepAlives:      true,
			MaxResponseHeaderBytes: 64 << 10,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	for _, service := range cfg.services() {
		d.jobs = append(d.jobs, d.newJob(&ownLog{deps: deps}, service), d.newJob(ownJournal{deps.Journal}, service))
	}
	return d
}

// Run requests timestamps until ctx is done. Each service has its own goroutines, so one that hangs delays no other.
func (d *Stamper) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	repeat := func(every time.Duration, do func()) {
		wg.Go(func() {
			for tick := time.NewTicker(every); ; {
				select {
				case <-ctx.Done():
					return
				case <-tick.C:
					do()
				}
			}
		})
	}
	every := cmp.Or(d.cfg.Every, 5*time.Second)
	if d.deps.Validator.Rule.Policy != nil {
		repeat(6*every, d.recordWitnessed)
	}
	for _, j := range d.jobs {
		repeat(every, func() {
			if disabledReason(d.deps.Ledger, d.deps.Me.ID) == "" {
				j.step(ctx)
			}
		})
	}
}

func (d *Stamper) count(service, result string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.results[Result{redactURL(service), result}]++
}

// redactURL leaves the password out of a service's URL.
func redactURL(service string) string {
	u, err := url.Parse(service)
	if err != nil {
		return service
	}
	u.User, u.RawQuery = nil, ""
	return u.String()
}

// disabledReason returns why this node's log cannot be timestamped, or "".
func disabledReason(l *ledger.Ledger, me ledger.AuthorID) string {
	if keys, err := l.Keys(me); err == nil && keys.Threshold > 1 {
		return "several keys must sign for your author, so the node cannot add stamps to its log"
	}
	return ""
}

// DatesConfig returns the settings with which the node of author me verifies timestamps. It reads the files that
// cfg names.
func DatesConfig(cfg Config, l *ledger.Ledger, me ledger.AuthorID) (authorlog.DatesConfig, error) {
	trust, err := authorlog.OpenDateTrust(cfg.Roots, cfg.Headers)
	enabled := len(cfg.services()) > 0 && disabledReason(l, me) == ""
	return authorlog.DatesConfig{Trust: &trust, StampsEnabled: enabled}, err
}

func (d *Stamper) recordWitnessed() { d.deps.Dates.RecordWitnessed(d.deps.Catalog.TrustedAuthors()) }
