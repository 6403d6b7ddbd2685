package bandwidth

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// ErrBadLimit means that a bandwidth limit is invalid, or names an unknown class of peers.
var ErrBadLimit = errors.New("bad limit")

// Change is a partial update of the limits; unset fields stay unchanged. Rates are bytes per second, 0 for no limit.
type Change struct {
	Upload   *int64                     `json:"upload,omitempty"`
	Download *int64                     `json:"download,omitempty"`
	Classes  map[string]swarmdefs.Rates `json:"classes,omitempty"` // new rate limits for each class of peers: lan, node, client, relay, guests
	LimitLAN *bool                      `json:"limit_lan,omitempty"`
}

func (c Change) isEmpty() bool {
	return c.Upload == nil && c.Download == nil && len(c.Classes) == 0 && c.LimitLAN == nil
}

// apply overwrites the limits in l with those that c sets. It ignores classes of peers that package swarm does not
// know.
func (c Change) apply(l *swarmdefs.Limits) {
	if c.Upload != nil {
		l.Upload = *c.Upload
	}
	if c.Download != nil {
		l.Download = *c.Download
	}
	for name, r := range c.Classes {
		if class, ok := swarmdefs.ClassNamed(name); ok {
			l.Classes[class] = r
		}
	}
	if c.LimitLAN != nil {
		l.LimitLAN = *c.LimitLAN
	}
}

func (c Change) validate() error {
	for name := range c.Classes {
		if _, ok := swarmdefs.ClassNamed(name); !ok && name != Guests {
			return fmt.Errorf("%w: %q is not a class of peers: use one of %v, or %s", ErrBadLimit, name, swarmdefs.Classes(), Guests)
		}
	}
	var l swarmdefs.Limits
	c.apply(&l)
	if err := errors.Join(l.Validate(), swarmdefs.Limits{Rates: c.Classes[Guests]}.Validate()); err != nil {
		return fmt.Errorf("%w: %w", ErrBadLimit, err)
	}
	return nil
}

// merged returns c overridden by the fields that are set in other.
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
			c.Classes = map[string]swarmdefs.Rates{}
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
	Resume bool          `json:"resume,omitempty"` // ends a pause; a scheduled pause applies again in its next window
	// Reset drops all earlier changes, so that the configuration and its schedule apply again. Changes
	// in the same request still count.
	Reset bool `json:"reset,omitempty"`
}

// Validate says what is wrong with a request.
func (r Request) Validate() error {
	switch {
	case r.Pause && r.Resume:
		return fmt.Errorf("%w: choose either pause or resume", ErrBadLimit)
	case r.For < 0 || (r.For > 0 && !r.Pause):
		return fmt.Errorf("%w: a time of %v works only with a pause", ErrBadLimit, r.For)
	}
	return r.Change.validate()
}

// Config holds the configured limits and their schedule.
type Config struct {
	Limits   swarmdefs.Limits
	Schedule Schedule
	// Guests limits the total upload to clients without a node, in bytes per second. 0 means Limits.Upload.
	Guests int64
	// Budget is only reported in Status; the Governor does not enforce it.
	Budget Budget
	// Kept persists the changes made with Set. If it is nil, they last until the node stops.
	Kept kv.Bucket
}

// Budget holds a node's limits on peer connections and upload buffers.
type Budget struct {
	Connections           int   `json:"connections"`             // maximum number of BitTorrent connections, including those inside libp2p
	ConnectionsPerTorrent int   `json:"connections_per_torrent"` // maximum number of BitTorrent connections for one torrent
	Peers                 int   `json:"peers"`                   // maximum number of peers connected over libp2p
	RequestMemory         int64 `json:"request_memory"`          // maximum bytes buffered in memory for upload to peers
}

// maxWindows limits the number of windows in a schedule.
const maxWindows = 100

// Validate returns all configuration errors, joined.
func (c Config) Validate() error {
	var errs []error
	if err := errors.Join(c.Limits.Validate(), swarmdefs.Limits{Rates: swarmdefs.Rates{Upload: c.Guests}}.Validate()); err != nil {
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
