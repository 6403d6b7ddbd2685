package main

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	t.Parallel()
	berlin := time.FixedZone("", 3600)
	now := time.Date(2026, 12, 22, 15, 30, 0, 0, berlin)
	at := func(day, hour, minute int) time.Time { return time.Date(2026, 12, day, hour, minute, 0, 0, berlin) }
	for text, want := range map[string]time.Time{
		"": {}, "2026-12-21": at(21, 0, 0), "2026-12-21 14:00": at(21, 14, 0), "2026-12-21T13:00:00Z": at(21, 14, 0),
		"today": at(22, 0, 0), "Yesterday": at(21, 0, 0), "yesterday 14:00": at(21, 14, 0), "yesterday at 8:30 pm": at(21, 20, 30), "now": now,
		"14:00": at(22, 14, 0), "16:00": at(21, 16, 0), "24h": at(21, 15, 30), "2 days ago": at(20, 15, 30),
		"1797858000": at(21, 14, 0), "@1797858000": at(21, 14, 0), "1797858000.000": at(21, 14, 0),
	} {
		if got, err := parseTime(text, now); err != nil || !got.Equal(want) {
			t.Errorf("%q is %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"24", "tomorrow", "yesterday noonish", "1797858000000", "2026-13-01", "-1h"} {
		if got, err := parseTime(text, now); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}
