package bandwidth

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// ErrBadWindow means that a schedule window is invalid.
var ErrBadWindow = errors.New("invalid schedule window")

// Days is a set of weekdays. The zero value means every day.
type Days uint8

var dayNames = [7]string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// ParseDays parses a list such as "mon-fri,sun"; see [typed.Weekdays]. An empty string means every day.
func ParseDays(s string) (Days, error) {
	if typed.Word(s) == "" {
		return 0, nil
	}
	var d Days
	days, err := typed.Weekdays(s)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrBadWindow, err)
	}
	for i, on := range days {
		if on {
			d |= 1 << i
		}
	}
	return d, nil
}

func (d Days) has(w time.Weekday) bool { return d == 0 || d&(1<<w) != 0 }

// String writes days as ParseDays reads them, from Monday on.
func (d Days) String() string {
	var out []string
	for i := 1; i <= 7; i++ {
		from := i
		for i <= 7 && d&(1<<(i%7)) != 0 {
			i++
		}
		switch {
		case i == from:
		case i == from+1:
			out = append(out, dayNames[from%7])
		default:
			out = append(out, dayNames[from%7]+"-"+dayNames[(i-1)%7])
		}
	}
	return strings.Join(out, ",")
}

// Clock is a time of day in minutes since midnight, up to and including 24:00.
type Clock int

// ParseClock parses a time of day such as "08:30"; see [typed.Clock].
func ParseClock(s string) (Clock, error) {
	minutes, err := typed.Clock(s)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrBadWindow, err)
	}
	return Clock(minutes), nil
}

func (c Clock) String() string { return fmt.Sprintf("%02d:%02d", int(c)/60, int(c)%60) }

// A Window is a recurring time range with its own limits. If To is before From, it runs past midnight and Days refers
// to its start. If they are equal, it lasts 24 hours.
type Window struct {
	From, To Clock
	Days     Days
	api.LimitsChange
	// Pause stops all traffic with peers.
	Pause bool
}

// String formats the window's times, such as "mon-fri 08:00-18:00".
func (w Window) String() string {
	return strings.TrimSpace(w.Days.String() + " " + w.From.String() + "-" + w.To.String())
}

// Validate says what is wrong with a window.
func (w Window) Validate() error {
	if isEmpty(w.LimitsChange) && !w.Pause {
		return fmt.Errorf("%w: %v changes nothing", ErrBadWindow, w)
	}
	if err := validateChange(w.LimitsChange); err != nil {
		return fmt.Errorf("%w: %v: %w", ErrBadWindow, w, err)
	}
	return nil
}

// contains says whether a time is in the window.
func (w Window) contains(t time.Time) bool {
	now := Clock(t.Hour()*60 + t.Minute())
	if w.From < w.To {
		return w.Days.has(t.Weekday()) && w.From <= now && now < w.To
	}
	yesterday := (t.Weekday() + 6) % 7
	return (w.Days.has(t.Weekday()) && w.From <= now) || (w.Days.has(yesterday) && now < w.To)
}

// A Schedule is a list of windows. The first that contains the current time applies.
type Schedule []Window

// at returns the index of the window that applies at t, or -1.
func (s Schedule) at(t time.Time) int {
	return slices.IndexFunc(s, func(w Window) bool { return w.contains(t) })
}

// next returns when the active window next changes after t, or the zero time if it never does.
func (s Schedule) next(t time.Time) time.Time {
	var edges []time.Time
	for day := range 9 {
		for _, w := range s {
			for _, c := range []Clock{w.From, w.To} {
				edges = append(edges, time.Date(t.Year(), t.Month(), t.Day()+day, 0, int(c), 0, 0, t.Location()))
			}
		}
	}
	slices.SortFunc(edges, time.Time.Compare)
	now := s.at(t)
	for _, e := range edges {
		if e.After(t) && s.at(e) != now {
			return e
		}
	}
	return time.Time{}
}

// ParseWindow parses the start, end and weekdays of a bandwidth window, such as "08:00", "18:00" and "mon-fri".
func ParseWindow(from, to, days string) (w Window, err error) {
	if w.From, err = ParseClock(from); err != nil {
		return w, err
	}
	if w.To, err = ParseClock(to); err != nil {
		return w, err
	}
	w.Days, err = ParseDays(days)
	return w, err
}
