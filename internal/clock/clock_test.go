package clock

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// machine has a clock that can be wrong.
type machine struct {
	*Clock
	t     *testing.T
	notes kv.Mem
	now   time.Time
	up    time.Duration
	last  time.Time // when an earlier release wrote something
}

func start(t *testing.T) *machine {
	m := &machine{t: t, now: time.Date(2026, 12, 21, 14, 0, 0, 0, time.UTC)}
	m.restart(0)
	return m
}

// restart has the machine off for a while, or asleep.
func (m *machine) restart(off time.Duration) {
	m.t.Helper()
	if m.Clock != nil {
		if err := m.Close(); err != nil {
			m.t.Fatal(err)
		}
	}
	m.now = m.now.Add(off)
	c, err := open(func() time.Time { return m.now }, func() time.Duration { return m.up }, &m.notes, m.last, slog.New(slog.DiscardHandler))
	if err != nil {
		m.t.Fatal(err)
	}
	m.Clock = c
}

// run has time go by.
func (m *machine) run(d time.Duration) {
	for ; d > 0; d -= time.Hour {
		m.now, m.up = m.now.Add(min(d, time.Hour)), m.up+min(d, time.Hour)
		m.Doubt()
	}
}

func (m *machine) want(doubt time.Duration) {
	m.t.Helper()
	if got := m.Doubt(); got != doubt {
		m.t.Errorf("%v are in doubt, want %v", got, doubt)
	}
}

func TestClockThatIsRight(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.want(0)
	m.run(100 * day)
	m.want(0)
	m.now = m.now.Add(30 * time.Second) // a time server corrects it
	m.want(0)
}

func TestClockThatIsAheadForSeconds(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{time.Hour, day, 2 * year} {
		m := start(t)
		m.run(day)
		m.now = m.now.Add(ahead)
		m.want(ahead)
		m.run(5 * time.Second)
		m.want(ahead)
		m.now = m.now.Add(-ahead)
		m.want(0)
	}
}

func TestClockThatIsWrongWhenTheNodeStarts(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.run(day)
	m.restart(2 * year)
	m.want(2 * year)
	m.restart(0) // and again
	m.want(2 * year)
	m.run(time.Hour)
	m.now = m.now.Add(-2 * year)
	m.want(0)
}

// A wrong clock is detected even if the power fails soon after the first start.
func TestClockAfterAPowerCut(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.run(time.Minute)
	m.Clock = nil // nothing is written down
	m.restart(2 * year)
	m.want(2*year + time.Minute)
}

// If an earlier release saved no time, the clock starts from the modification time of its files.
func TestClockWithDataOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.notes, m.last, m.Clock = kv.Mem{}, m.now, nil
	m.restart(2 * year)
	m.want(2 * year)
}

func TestClockWithoutBatteryBeginsIn1970(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.run(day)
	was := m.now
	m.restart(time.Unix(0, 0).Sub(was))
	m.want(0) // nothing is old yet
	m.run(time.Minute)
	m.now = was.Add(time.Hour) // a time server was found
	m.want(time.Hour - time.Minute)
	m.run(time.Hour)
	m.want(0)
}

func TestClockAfterSleep(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.run(8 * time.Hour)
	m.now = m.now.Add(7 * day)
	m.want(7 * day)
	m.run(day)
	m.want(0)
	for range 10 { // some hours a day
		m.restart(20 * time.Hour)
		m.run(4 * time.Hour)
		m.want(0)
	}
	m.restart(60 * day)
	for n := 0; ; n++ { // and then some hours a day
		if m.run(4 * time.Hour); m.Doubt() == 0 {
			break
		}
		if m.restart(20 * time.Hour); n == 60 {
			t.Fatalf("after two months %v are in doubt", m.Doubt())
		}
	}
}

func TestClockConfirmedByPeers(t *testing.T) {
	t.Parallel()
	m := start(t)
	m.now = m.now.Add(90 * day)
	m.want(90 * day)
	m.Heard(m.now.Add(-time.Second))
	m.run(time.Minute) // they may have the same wrong clock
	m.want(90 * day)
	m.run(time.Hour)
	m.want(0)

	m.now = m.now.Add(2 * year)
	for range 30 { // a witness says every day that it is wrong
		m.run(day)
		m.Heard(m.now.Add(-2 * year))
	}
	m.want(2 * year)
}

// After a suspend, peers confirm the new time within an hour instead of days.
func TestPeersAreQueriedAfterJump(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began, asleep := time.Now(), time.Duration(0)
		wall := func() time.Time { return time.Now().Round(0).Add(asleep) }
		c, err := open(wall, func() time.Duration { return time.Since(began) }, &kv.Mem{}, time.Time{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		asleep = 30 * day
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		asked := 0
		go c.Run(ctx, func(context.Context) (time.Time, bool) {
			asked++
			return wall().Add(time.Second), asked > 1 // at first nobody is connected
		})
		time.Sleep(queryInterval + time.Second)
		synctest.Wait()
		if d := c.Doubt(); d != asleep {
			t.Errorf("while nobody says anything %v are in doubt", d)
		}
		time.Sleep(agreedProbation)
		synctest.Wait()
		if d := c.Doubt(); d != 0 || asked < 2 {
			t.Errorf("%v are in doubt after %d questions", d, asked)
		}
	})
}

func FuzzDecodeRecord(f *testing.F) {
	f.Add([]byte(`{"believed":"2026-12-21T14:00:00Z","ahead":3600000000000,"proof":1}`))
	f.Add([]byte(`{}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := decodeRecord(b); err == nil && (r.Believed.IsZero() || r.Proof < 0) {
			t.Errorf("%q gives %+v", b, r)
		}
	})
}

func TestReachedIgnoresJumps(t *testing.T) {
	t.Parallel()
	notes, first := &kv.Mem{}, earliestPlausible
	for _, step := range []struct {
		years      int
		runs, want time.Duration
	}{
		{0, time.Hour, time.Hour},
		{10, time.Hour, 2 * time.Hour},
		{-10, maxProbation, 2*time.Hour + maxProbation}, // long enough to be accepted
		{-10, time.Hour, 2*time.Hour + maxProbation},
	} {
		var up time.Duration
		wall := func() time.Time { return first.AddDate(step.years, 0, 0).Add(up) }
		c, err := open(wall, func() time.Duration { return up }, notes, time.Time{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		c.Doubt()
		up = step.runs
		if got := c.Reached().Sub(first); got != step.want {
			t.Errorf("%+v: reached %v", step, got)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
