// Package timestamps has this node's log and its journal dated: it asks timestamp authorities and Bitcoin's calendars about
// their checkpoints, and keeps the stamps (package dated) in that log, or beside that journal. Nothing but a hash leaves the
// machine. Package logs reads stamps, whoever made them.
//
// Each service has a record for each of the two, in the bucket store.Storage:
//
//	dating/log/http://timestamp.example   -> record
//	dating/journal/bitcoin                -> record
//
// The record is saved before a service is asked, and with its answer, so a crash costs neither a stamp nor a request too many.
package timestamps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/journal"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/typed"
)

// Bitcoin stands for its calendars among the services.
const Bitcoin = "bitcoin"

// Config says who is asked for dates, and whose count.
type Config struct {
	// Services are URLs of timestamp authorities (RFC 3161), or "bitcoin". Default: nobody is asked.
	Services []string
	// Roots is a PEM file with the roots of authorities, in addition to the built-in ones.
	Roots string
	// Calendars are URLs of OpenTimestamps calendars. Default: four public ones.
	Calendars []string
	// Server is the URL of an Esplora server, which gives the headers of blocks. Default: two public ones.
	Server string
	// Headers is a file of Bitcoin's headers, 80 bytes each. With it, only blocks in that file count.
	Headers string
	// Every is how often the node looks for something to date. Default 5 s.
	Every time.Duration
	// Patience is how long a service may take. Default 20 s.
	Patience time.Duration
}

// Validate reports everything that is wrong at once.
func (c Config) Validate() error {
	var errs []error
	check := func(flag string, all ...string) {
		for _, text := range all {
			if u, err := url.Parse(text); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
				errs = append(errs, fmt.Errorf("%s: %q is no http or https URL", flag, text))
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

// calendars are asked directly, and not through their pools: a pool's answer names the calendar to ask later, and no address
// in an answer is ever used.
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
	Signer    *authorlog.Signer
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

// Result is how a request to a service ended: dated, pending or failed.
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
		Timeout: cmp.Or(cfg.Patience, 20*time.Second), Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	for _, service := range cfg.services() {
		d.jobs = append(d.jobs, d.newJob(&ownLog{deps: deps}, service), d.newJob(ownJournal{deps.Journal}, service))
	}
	return d
}

// Run asks until ctx ends. A service that hangs delays no other.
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

// disabledReason says why this node's author gets no stamps, or "".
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
