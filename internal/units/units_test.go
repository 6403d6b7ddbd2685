package units_test

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

var now = time.Date(2026, 12, 20, 0, 30, 0, 0, time.UTC)

func TestBytes(t *testing.T) {
	t.Parallel()
	for n, want := range map[int64]string{
		0: "0 B", 999: "999 B", 1000: "1 kB", 1234: "1.23 kB", 12_345: "12.3 kB", 123_456: "123 kB", 999_499: "999 kB", 999_500: "1 MB",
		6_010_000: "6.01 MB", 9_995_000: "10 MB", 16_000_000: "16 MB", 124_000_000: "124 MB", 1_500_000_000: "1.5 GB", 1 << 62: "4.61 EB",
	} {
		if got := units.Bytes(n); got != want {
			t.Errorf("%d: got %q, want %q", n, got, want)
		}
	}
}

func TestDuration(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{
		-time.Second: "0 s", 0: "0 s", 1: "1 µs", 250 * time.Microsecond: "250 µs", 999_700: "1 ms", 27 * time.Millisecond: "27 ms",
		900 * time.Millisecond: "900 ms", 999_700 * time.Microsecond: "1 s", 1500 * time.Millisecond: "1.5 s", 9960 * time.Millisecond: "10 s",
		11 * time.Second: "11 s", 59_700 * time.Millisecond: "1 min", 3*time.Minute + 59*time.Second: "3 min", time.Hour - 1: "59 min",
		2 * time.Hour: "2 h", 48*time.Hour - 1: "47 h", 48 * time.Hour: "2 days", 100 * time.Hour: "4 days",
	} {
		if got := units.Duration(d); got != want {
			t.Errorf("%v: got %q, want %q", d, got, want)
		}
	}
}

func TestAgo(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{
		0: "just now", 59 * time.Second: "just now", time.Minute: "1 min ago", 8*time.Minute + 50*time.Second: "8 min ago",
		2 * time.Hour: "2 h ago", 47 * time.Hour: "47 h ago", 48 * time.Hour: "2 days ago", 30*24*time.Hour - 1: "29 days ago",
		30 * 24 * time.Hour: "20 Nov 2026", -time.Minute: "just now", -2 * time.Hour: "20 Dec 2026", -24 * time.Hour: "21 Dec 2026",
	} {
		if got := units.Ago(now.Add(-d), now); got != want {
			t.Errorf("%v: got %q, want %q", d, got, want)
		}
	}
}

func TestDay(t *testing.T) {
	t.Parallel()
	for day, want := range map[string]string{
		"2026-12-20": "today", "2026-12-19": "yesterday", "2026-12-18": "2 days ago", "2026-11-21": "29 days ago", "2026-11-20": "20 Nov 2026", "2026-12-21": "21 Dec 2026",
	} {
		at, err := time.Parse(time.DateOnly, day)
		if err != nil {
			t.Fatal(err)
		}
		if got := units.Day(at, now.In(time.FixedZone("", 8*3600))); got != want {
			t.Errorf("%s: got %q, want %q", day, got, want)
		}
	}
}

var suffixes = map[string]float64{
	"B": 1, "kB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12, "PB": 1e15, "EB": 1e18,
	"µs": 1e3, "ms": 1e6, "s": 1e9, "min": 60e9, "h": 3600e9, "days": 24 * 3600e9,
}

// read reverses what the package wrote.
func read(t *testing.T, text string) float64 {
	t.Helper()
	number, unit, _ := strings.Cut(text, " ")
	f, err := strconv.ParseFloat(number, 64)
	if err != nil || suffixes[unit] == 0 {
		t.Fatalf("%q is no amount", text)
	}
	return f * suffixes[unit]
}

// Formatted amounts are short, close to the exact value, and monotonic.
func TestFormattedAmountsAreAccurate(t *testing.T) {
	t.Parallel()
	short := regexp.MustCompile(`^\d{1,6}(\.\d{1,2})? \S{1,4}$`)
	check := func(write func(int64) string, lost float64) func(n uint64, shift uint8, more uint16) bool {
		return func(n uint64, shift uint8, more uint16) bool {
			a := int64(n>>1) >> (shift % 63) // as often a small one as a large one
			b := a + min(int64(more), math.MaxInt64-a)
			x, y := read(t, write(a)), read(t, write(b))
			ok := short.MatchString(write(a)) && x <= y && math.Abs(x-float64(a)) <= lost*float64(a)+1000
			if !ok {
				t.Logf("%d is %q, %d is %q", a, write(a), b, write(b))
			}
			return ok
		}
	}
	if err := quick.Check(check(units.Bytes, 0.006), nil); err != nil {
		t.Error(err)
	}
	if err := quick.Check(check(func(n int64) string { return units.Duration(time.Duration(n)) }, 0.5), nil); err != nil {
		t.Error(err)
	}
}
