package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
)

// parseTime parses a --since or --until value: a date with an optional time, a time of day, "today", "yesterday", Unix
// seconds, or an age such as 24h. An empty string yields the zero time.
func parseTime(text string, now time.Time) (time.Time, error) {
	text = typed.Word(text)
	if text == "" {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
	}
	if t, ok := parseUnixTime(text); ok {
		return t.In(now.Location()), nil
	}
	if t, ok := parseRelativeDay(strings.ToLower(text), now); ok {
		return t, nil
	}
	ago, err := typed.Duration(strings.TrimSuffix(text, " ago"))
	if err != nil || ago < 0 {
		return time.Time{}, fmt.Errorf("the time %q cannot be read: want one such as 2026-12-21, \"2026-12-21 14:00\", yesterday, or 24h for a day ago", text)
	}
	return now.Add(-ago), nil
}

// parseUnixTime parses Unix seconds, as printed by date +%s, with an optional fraction. It requires 9 or 10 digits, so
// that other numbers are not mistaken for times.
func parseUnixTime(text string) (time.Time, bool) {
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(text, "@"), ".")
	seconds, err := strconv.ParseInt(whole, 10, 64)
	nanos, fractionErr := strconv.ParseInt((fraction + "000000000")[:9], 10, 64)
	if err != nil || fractionErr != nil || len(whole) < 9 || len(whole) > 10 || nanos < 0 {
		return time.Time{}, false
	}
	return time.Unix(seconds, nanos), true
}

// parseRelativeDay parses forms such as "today", "yesterday 14:00" and "14:00". A bare time of day means its most
// recent occurrence.
func parseRelativeDay(text string, now time.Time) (time.Time, bool) {
	if text == "now" {
		return now, true
	}
	word, clock, _ := strings.Cut(text, " ")
	back, named := map[string]int{"today": 0, "yesterday": 1}[word]
	if !named {
		clock = text
	}
	minutes := 0
	if !named || clock != "" {
		var err error
		if minutes, err = typed.Clock(strings.TrimPrefix(clock, "at ")); err != nil || (!named && !strings.Contains(clock, ":")) {
			return time.Time{}, false
		}
	}
	t := time.Date(now.Year(), now.Month(), now.Day()-back, 0, minutes, 0, 0, now.Location())
	if !named && t.After(now) {
		t = time.Date(now.Year(), now.Month(), now.Day()-1, 0, minutes, 0, 0, now.Location())
	}
	return t, true
}
