package notify

import (
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/audit/webhook"
)

// Config sets the limits on stored statistics and the webhook endpoints. Zero fields get their defaults.
type Config struct {
	// Endpoints receive notifications of the local registry's events. At most 16.
	Endpoints []Endpoint
	// Addr is the local registry's address, reported as the source of its events.
	Addr string
	// IDs is how many event IDs are remembered for deduplication, and IDAge for how long. Defaults: 1,000,000 and 30
	// days.
	IDs   int
	IDAge time.Duration
	// Repositories is the maximum number of repositories with statistics. Events for further ones are quarantined.
	// Default 100,000.
	Repositories int
	// Days, Tags and Actors limit the per-day, per-tag and per-user records of each repository. The oldest are
	// evicted. Defaults: 730, 1,000 and 1,000.
	Days, Tags, Actors int
	// Windows is the number of clients whose recent requests are tracked, to group them into pulls. Default 10,000.
	Windows int
	// Quarantine is the number of malformed or uncountable events that are kept. Default 1,000.
	Quarantine int
	// Outbox is the maximum number of queued events per endpoint, and DeadLetters that of undeliverable events kept.
	// The oldest are dropped. Defaults: 100,000 and 1,000.
	Outbox, DeadLetters int
	// Pulls is the maximum number of local pull events buffered in memory. Default 10,000.
	Pulls int
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Sockets replaces the operating system's sockets in this module's tests. Default nil.
	Sockets sockets.Stack
}

// Endpoint is a webhook that receives the local registry's events.
type Endpoint struct {
	// Name identifies the endpoint's outbox, which persists across restarts.
	Name string
	// URL is where envelopes are posted, http or https. Redirects are not followed.
	URL string
	// Disabled stops queueing and delivery. Events that are already queued are kept.
	Disabled bool
	// Headers are sent with each request.
	Headers map[string][]string
	// Token is sent as a bearer token, if there is one.
	Token string
	// CA holds PEM certificates that are trusted for this endpoint instead of the system roots.
	CA []byte
	// Version selects the content type: "v2" (default) as sent by CNCF Distribution v3, or "v1" as sent by
	// Distribution v2.
	Version string
	// Timeout bounds one request. Default 5 s.
	Timeout time.Duration
	// Backoff is the delay after a failure. After Threshold consecutive failures it doubles each time, up to five
	// minutes. Defaults: 1 s and 10.
	Backoff   time.Duration
	Threshold int
	// An event becomes a dead letter once the endpoint has rejected it Attempts times, or once it is undeliverable and
	// older than MaxAge. Defaults: 100 and 7 days.
	Attempts int
	MaxAge   time.Duration
	// Events that match IgnoredMediaTypes or IgnoredActions are not sent.
	IgnoredMediaTypes, IgnoredActions []string
	// References adds the descriptors that a pushed manifest lists to its event, unless the event would exceed 32 KiB.
	References bool
}

// maxNamed is the highest allowed value of Config.Days, Config.Tags and Config.Actors, which limit a repository's
// statistics records. One transaction may have to change all of those records.
const maxNamed = 1500

func setDefault[T comparable](v *T, byDefault T) {
	var zero T
	if *v == zero {
		*v = byDefault
	}
}

func (c Config) withDefaults() Config {
	setDefault(&c.IDs, 1_000_000)
	setDefault(&c.IDAge, 30*24*time.Hour)
	setDefault(&c.Repositories, 100_000)
	setDefault(&c.Days, 730)
	setDefault(&c.Tags, 1000)
	setDefault(&c.Actors, 1000)
	setDefault(&c.Windows, 10_000)
	setDefault(&c.Quarantine, 1000)
	setDefault(&c.Outbox, 100_000)
	setDefault(&c.DeadLetters, 1000)
	setDefault(&c.Pulls, 10_000)
	if c.Now == nil {
		c.Now = time.Now
	}
	return c
}

func (e Endpoint) withDefaults() Endpoint {
	setDefault(&e.Version, "v2")
	setDefault(&e.Timeout, 5*time.Second)
	setDefault(&e.Backoff, time.Second)
	setDefault(&e.Threshold, 10)
	setDefault(&e.Attempts, 100)
	setDefault(&e.MaxAge, 7*24*time.Hour)
	return e
}

// Validate returns all problems of c, joined.
func (c Config) Validate() error {
	var errs []error
	for name, n := range map[string]int{
		"ids": c.IDs, "repositories": c.Repositories, "days": c.Days, "tags": c.Tags, "actors": c.Actors, "windows": c.Windows,
		"quarantine": c.Quarantine, "outbox": c.Outbox, "dead_letters": c.DeadLetters, "pulls": c.Pulls,
	} {
		if n < 0 {
			errs = append(errs, fmt.Errorf("%s: %d: must be a number, 1 or more", name, n))
		}
	}
	for name, n := range map[string]int{"days": c.Days, "tags": c.Tags, "actors": c.Actors} {
		if n > maxNamed {
			errs = append(errs, fmt.Errorf("%s: %d: at most %d for each repository are counted by name", name, n, maxNamed))
		}
	}
	if c.IDAge < 0 {
		errs = append(errs, fmt.Errorf("id_age: %v: use a time", c.IDAge))
	}
	nameOf := func(e Endpoint) string { return e.Name }
	errs = append(errs, webhook.ValidateEndpoints(c.Endpoints, nameOf, Endpoint.validate))
	return errors.Join(errs...)
}

// validate checks every setting except the name, which [webhook.ValidateEndpoints] checks.
func (e Endpoint) validate() error {
	var errs []error
	if _, err := webhook.ParseURL(e.URL); err != nil {
		errs = append(errs, err)
	}
	if e.Version != "" && e.Version != "v1" && e.Version != "v2" {
		errs = append(errs, fmt.Errorf("version: %q: use v1 or v2", e.Version))
	}
	if e.Timeout < 0 || e.Backoff < 0 || e.MaxAge < 0 {
		errs = append(errs, errors.New("timeout, backoff, max_age: must be times"))
	}
	if e.Threshold < 0 || e.Attempts < 0 {
		errs = append(errs, errors.New("threshold, attempts: must be numbers, 1 or more"))
	}
	if _, err := webhook.ParseCA(e.CA); err != nil {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
