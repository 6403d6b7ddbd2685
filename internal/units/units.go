// Package units formats sizes, durations and times for display:
//
//	16 MB   6.01 MB   999 B
//	250 µs   27 ms   1.5 s   11 s   3 min   2 h   4 days
//	just now   8 min ago   2 h ago   3 days ago   12 Nov 2026
//
// The node's web page follows the same rules.
package units

import (
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// Bytes formats a size in decimal units, with up to three significant digits.
func Bytes(n int64) string {
	const units = "kMGTPE"
	if n < 1000 {
		return strconv.FormatInt(n, 10) + " B"
	}
	f, unit := float64(n)/1000, 0
	for f >= 999.5 && unit < len(units)-1 {
		f, unit = f/1000, unit+1
	}
	decimals := 0
	switch {
	case f < 9.995:
		decimals = 2
	case f < 99.95:
		decimals = 1
	}
	return decimal(f, decimals) + " " + units[unit:unit+1] + "B"
}

// decimal formats f with at most the given number of decimals, omitting trailing zeros.
func decimal(f float64, decimals int) string {
	text := strconv.FormatFloat(f, 'f', decimals, 64)
	if decimals > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}

// Duration formats d in a single unit. It rounds below a minute and truncates above, using hours up to two days. A
// negative duration is "0 s".
func Duration(d time.Duration) string {
	switch {
	case d <= 0:
		return "0 s"
	case d < time.Millisecond-500*time.Nanosecond:
		return count(max(d.Round(time.Microsecond), time.Microsecond), time.Microsecond, "µs")
	case d < time.Second-500*time.Microsecond:
		return count(d.Round(time.Millisecond), time.Millisecond, "ms")
	case d < 9950*time.Millisecond:
		return decimal(d.Seconds(), 1) + " s"
	case d < time.Minute-500*time.Millisecond:
		return count(d.Round(time.Second), time.Second, "s")
	case d < time.Hour:
		return count(max(d, time.Minute), time.Minute, "min")
	case d < 2*day:
		return count(d, time.Hour, "h")
	}
	return count(d, day, "days")
}

func count(d, unit time.Duration, name string) string {
	return strconv.FormatInt(int64(d/unit), 10) + " " + name
}

// Ago formats t relative to now, or as a date after 30 days. A future time, caused by clock skew, is "just now" within
// a minute and a date beyond that. Dates use the time zone of now.
func Ago(t, now time.Time) string {
	switch d := now.Sub(t); {
	case d < -time.Minute, d >= 30*day:
		return date(t.In(now.Location()))
	case d < time.Minute:
		return "just now"
	default:
		return Duration(d) + " ago"
	}
}

// Day is like [Ago] for times that are only precise to the UTC day, and returns for example "yesterday".
func Day(t, now time.Time) string {
	t = t.UTC()
	switch days := now.UTC().Truncate(day).Sub(t.Truncate(day)) / day; {
	case days < 0, days >= 30:
		return date(t)
	case days == 0:
		return "today"
	case days == 1:
		return "yesterday"
	default:
		return strconv.Itoa(int(days)) + " days ago"
	}
}

func date(t time.Time) string { return t.Format("2 Jan 2006") }
