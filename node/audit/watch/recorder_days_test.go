package watch

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Each case begins at noon of day 1. want has a character for each day from then on, which is + if it is complete.
func TestOnlyDaysThatPassedAreComplete(t *testing.T) {
	t.Parallel()
	const day = daylist.Day
	jump := func(m *machine, by time.Duration) {
		m.engine.say(event(time.Now().Add(by), "early", runs.Create, nil))
		time.Sleep(time.Second)
	}
	for name, tt := range map[string]struct {
		want string
		run  func(*machine)
	}{
		"a week ahead": {"----", func(m *machine) { jump(m, 7*day) }},
		"corrected": {"-++-", func(m *machine) {
			jump(m, 3650*day)
			m.toggle("back")
			time.Sleep(3 * day)
		}},
		"replay": {"++-+", func(m *machine) {
			m.stop()
			time.Sleep(day)
			m.toggle("away")
			time.Sleep(2 * day)
			m.startNode()
			time.Sleep(day)
		}},
		"recorded without lists": {"---+", func(m *machine) {
			m.stop()
			time.Sleep(2 * day)
			m.toggle("late")
			j := must(journal.Open(m.cfg))
			e := runs.Event{At: time.Now().UTC(), Kind: runs.Container, Action: runs.Start, ID: "late"}
			m.check(j.Append(m.t.Context(), []runs.Event{e}))
			m.check(j.Close())
			m.startNode()
			time.Sleep(2 * day)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, since := newMachine(t, 2), time.Now()
				m.simulate(0)
				time.Sleep(day + day/2)
				m.toggle("job")
				tt.run(m)
				for i, want := range tt.want {
					since = since.Add(day)
					proof := must(m.journal.ProveStretch(t.Context(), since, since.Add(day), m.author))
					if p := must(journal.CheckStretch(proof, nil))[0].Period; p.Complete != (want == '+') {
						t.Errorf("day %d: complete: %t, with %v", i+1, p.Complete, p.Lacks)
					}
				}
			})
		})
	}
}
