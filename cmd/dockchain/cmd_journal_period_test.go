package main

import (
	"strings"
	"testing"
	"time"
)

func TestNoteWholeDays(t *testing.T) {
	t.Parallel()
	const want = "TZ=UTC dockchain journal prove --since 2026-03-03 --until 2026-03-04"
	for _, tt := range []struct {
		prover, reader int // hours east of UTC
		length         time.Duration
		isNoted        bool
	}{
		{prover: 1, reader: 1, length: 24 * time.Hour, isNoted: true},
		{prover: 13, reader: 13, length: 24 * time.Hour, isNoted: true},
		{prover: -8, reader: 0, length: 23 * time.Hour, isNoted: true},
		{prover: 0, reader: 1, length: 24 * time.Hour},
		{prover: 1, reader: 1, length: time.Hour},
	} {
		var said strings.Builder
		u := &ui{err: &said, now: func() time.Time { return time.Now().In(time.FixedZone("", tt.reader*3600)) }}
		since := time.Date(2026, 3, 3, 0, 0, 0, 0, time.FixedZone("", tt.prover*3600))
		noteWholeDays(u, since, since.Add(tt.length))
		if got := said.String(); strings.Contains(got, want) != tt.isNoted || (got != "") != tt.isNoted {
			t.Errorf("%+v: it says %q", tt, got)
		}
	}
}
