package bandwidth

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// ErrBadLimit: a limit that cannot be held, or of a class that there is not.
var ErrBadLimit = errors.New("bad limit")

// Change is what of the limits is to be otherwise; nil leaves a rate as it is.
// Rates are bytes a second, 0 for no limit.
type Change struct {
	Upload   *int64                 `json:"upload,omitempty"`
	Download *int64                 `json:"download,omitempty"`
	Classes  map[string]swarm.Rates `json:"classes,omitempty"` // by name: lan, node, client, relay, guests
	LimitLAN *bool                  `json:"limit_lan,omitempty"`
}

func (c Change) isEmpty() bool {
	return c.Upload == nil && c.Download == nil && len(c.Classes) == 0 && c.LimitLAN == nil
}

// apply changes limits; classes that there are not are left out.
func (c Change) apply(l *swarm.Limits) {
	if c.Upload != nil {
		l.Upload = *c.Upload
	}
	if c.Download != nil {
		l.Download = *c.Download
	}
	for name, r := range c.Classes {
		if class, ok := swarm.ClassNamed(name); ok {
			l.Classes[class] = r
		}
	}
	if c.LimitLAN != nil {
		l.LimitLAN = *c.LimitLAN
	}
}

func (c Change) validate() error {
	for name := range c.Classes {
		if _, ok := swarm.ClassNamed(name); !ok && name != Guests {
			return fmt.Errorf("%w: %q is not a class of peers: use one of %v, or %s", ErrBadLimit, name, swarm.Classes(), Guests)
		}
	}
	var l swarm.Limits
	c.apply(&l)
	if err := errors.Join(l.Validate(), swarm.Limits{Rates: c.Classes[Guests]}.Validate()); err != nil {
		return fmt.Errorf("%w: %w", ErrBadLimit, err)
	}
	return nil
}

// merged is c, and other where that says something.
func (c Change) merged(other Change) Change {
	if other.Upload != nil {
		c.Upload = other.Upload
	}
	if other.Download != nil {
		c.Download = other.Download
	}
	if other.LimitLAN != nil {
		c.LimitLAN = other.LimitLAN
	}
	if len(other.Classes) > 0 {
		c.Classes = maps.Clone(c.Classes)
		if c.Classes == nil {
			c.Classes = map[string]swarm.Rates{}
		}
		maps.Copy(c.Classes, other.Classes)
	}
	return c
}

// Request changes the limits of a running node.
type Request struct {
	Change
	// Pause stops all traffic with peers, for the time in For or, if that is 0, until Resume.
	Pause  bool          `json:"pause,omitempty"`
	For    time.Duration `json:"for,omitempty"`    // how long a pause lasts, in nanoseconds
	Resume bool          `json:"resume,omitempty"` // ends a pause; one of the schedule returns with its next window
	// Reset drops all earlier changes, so that the configuration and its schedule apply again. Changes
	// in the same request still count.
	Reset bool `json:"reset,omitempty"`
}

// Validate says what is wrong with a request.
func (r Request) Validate() error {
	switch {
	case r.Pause && r.Resume:
		return fmt.Errorf("%w: choose either pause or resume", ErrBadLimit)
	case r.For < 0 || r.For > 0 && !r.Pause:
		return fmt.Errorf("%w: a time of %v works only with a pause", ErrBadLimit, r.For)
	}
	return r.Change.validate()
}

// Config is what holds from the start.
type Config struct {
	Limits   swarm.Limits
	Schedule Schedule
	// Guests is how many bytes a second people without a node get together; 0: as many as Limits.Upload.
	Guests int64
	// Budget is told by Status, and that is all.
	Budget Budget
	// Kept keeps what the user says; nil: until the node ends.
	Kept kv.Bucket
}

// Budget limits what a node has open for its peers.
type Budget struct {
	Connections           int   `json:"connections"`             // BitTorrent connections, including those inside libp2p
	ConnectionsPerTorrent int   `json:"connections_per_torrent"` // the part of these that one torrent may have
	Peers                 int   `json:"peers"`                   // connected over libp2p
	RequestMemory         int64 `json:"request_memory"`          // bytes read for peers and not sent yet
}

// maxWindows bounds a schedule.
const maxWindows = 100

// Validate tells everything that is wrong at once.
func (c Config) Validate() error {
	var errs []error
	if err := errors.Join(c.Limits.Validate(), swarm.Limits{Rates: swarm.Rates{Upload: c.Guests}}.Validate()); err != nil {
		errs = append(errs, fmt.Errorf("%w: %w", ErrBadLimit, err))
	}
	if len(c.Schedule) > maxWindows {
		errs = append(errs, fmt.Errorf("%w: %d windows: use at most %d", ErrBadWindow, len(c.Schedule), maxWindows))
	}
	for _, w := range c.Schedule {
		if err := w.Validate(); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (c Config) clone() Config {
	c.Schedule = slices.Clone(c.Schedule)
	return c
}
