package bandwidth

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func isEmpty(c api.LimitsChange) bool {
	return c.Upload == nil && c.Download == nil && len(c.Classes) == 0 && c.LimitLAN == nil
}

// applyChange overwrites the limits in l with those that c sets. It ignores classes of peers that package swarm does
// not know.
func applyChange(c api.LimitsChange, l *swarmdefs.Limits) {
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

func validateChange(c api.LimitsChange) error {
	for name := range c.Classes {
		if _, ok := swarmdefs.ClassNamed(name); !ok && name != Guests {
			return fmt.Errorf("%w: %q is not a class of peers: use one of %v, or %s", api.ErrBadLimit, name, swarmdefs.Classes(), Guests)
		}
	}
	var l swarmdefs.Limits
	applyChange(c, &l)
	if err := errors.Join(l.Validate(), swarmdefs.Limits{Rates: c.Classes[Guests]}.Validate()); err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadLimit, err)
	}
	return nil
}

// mergeChanges returns c overridden by the fields that are set in other.
func mergeChanges(c api.LimitsChange, other api.LimitsChange) api.LimitsChange {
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

// ValidateRequest says what is wrong with a request.
func ValidateRequest(r api.LimitsRequest) error {
	switch {
	case r.Pause && r.Resume:
		return fmt.Errorf("%w: choose either pause or resume", api.ErrBadLimit)
	case r.For < 0 || (r.For > 0 && !r.Pause):
		return fmt.Errorf("%w: a time of %v works only with a pause", api.ErrBadLimit, r.For)
	}
	return validateChange(r.LimitsChange)
}

// Config holds the configured limits and their schedule.
type Config struct {
	Limits   swarmdefs.Limits
	Schedule Schedule
	// Guests limits the total upload to clients without a node, in bytes per second. 0 means Limits.Upload.
	Guests int64
	// Budget is only reported in Status; the Governor does not enforce it.
	Budget api.LimitsBudget
	// Kept persists the changes made with Set. If it is nil, they last until the node stops.
	Kept kv.Bucket
}

// maxWindows limits the number of windows in a schedule.
const maxWindows = 100

// Validate returns all configuration errors, joined.
func (c Config) Validate() error {
	var errs []error
	if err := errors.Join(c.Limits.Validate(), swarmdefs.Limits{Rates: swarmdefs.Rates{Upload: c.Guests}}.Validate()); err != nil {
		errs = append(errs, fmt.Errorf("%w: %w", api.ErrBadLimit, err))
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
