package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
)

func (m *machine) sleepUntilMidnight(offset time.Duration) {
	time.Sleep(time.Until(time.Now().Truncate(daylist.Day).Add(daylist.Day + offset)))
}

// startSilently starts a container without an event, as if the journal had missed it.
func (m *machine) startSilently(id string) {
	m.ran = append(m.ran, &interval{id: id, from: time.Now()})
	m.updateList()
}

// flood sends events that are not recorded.
func (m *machine) flood(count int) { m.emit("service", slices.Repeat([]string{"top"}, count)...) }

// Each case begins at noon of day 1, and then four more days pass. want has + for each day that is complete. Such a day
// must name exactly the containers that ran on it.
func TestCompleteDaysWereCompared(t *testing.T) {
	t.Parallel()
	const day = daylist.Day
	stall := func(before, after int) func(*machine) {
		return func(m *machine) {
			m.engine.whileStalled(func() {
				m.flood(before)
				m.toggle("short")
				time.Sleep(time.Second)
				m.toggle("short")
				m.flood(after)
				time.Sleep(time.Second)
			})
		}
	}
	for name, tt := range map[string]struct {
		want string
		run  func(*machine)
	}{
		"nothing happens":              {"+++", func(*machine) {}},
		"a difference without a gap":   {"--+", func(m *machine) { m.startSilently("hidden") }},
		"a stall that loses nothing":   {"+++", stall(900, 100)},
		"a stall whose loss is known":  {"+++", stall(1100, 100)},
		"a stall whose loss is hidden": {"-++", stall(1100, 300)},
		"a difference at a restart": {"-++", func(m *machine) {
			m.stop()
			m.startSilently("hidden")
			m.startNode()
		}},
		"an omitted container ends while the node is off": {"--+", func(m *machine) {
			m.stop()
			m.startSilently("hidden")
			m.sleepUntilMidnight(time.Hour)
			m.toggle("hidden")
			m.startNode()
		}},
		"a probed service starts in a gap": {"-++", func(m *machine) {
			m.stop()
			m.toggle("deployed")
			m.flood(300)
			m.emit("deployed", "exec_die", runs.Pause, runs.Unpause)
			m.startNode()
		}},
		"no list at midnight": {"--+", func(m *machine) {
			m.engine.set(func() { m.engine.noList = true })
			m.sleepUntilMidnight(time.Second)
			m.toggle("job")
			time.Sleep(time.Hour)
			m.engine.set(func() { m.engine.noList = false })
		}},
		"no list for a moment": {"+++", func(m *machine) {
			m.engine.set(func() { m.engine.noList = true })
			m.sleepUntilMidnight(time.Second)
			m.toggle("job")
			time.Sleep(5 * time.Second)
			m.engine.set(func() { m.engine.noList = false })
		}},
		"a slow list at midnight": {"+++", func(m *machine) {
			m.engine.set(func() { m.engine.listTime = 25 * time.Second })
			m.sleepUntilMidnight(time.Second)
			m.toggle("job")
			time.Sleep(time.Hour)
			m.engine.set(func() { m.engine.listTime = 0 })
		}},
		"the node stops during the list": {"+++", func(m *machine) {
			m.engine.set(func() { m.engine.listTime = 4 * time.Second })
			m.sleepUntilMidnight(time.Second)
			m.toggle("job")
			time.Sleep(time.Second)
			m.stop()
			m.startNode()
		}},
		"the node stops while the list hangs": {"--+", func(m *machine) {
			m.engine.set(func() { m.engine.listTime = time.Hour })
			m.sleepUntilMidnight(time.Second)
			m.toggle("job")
			time.Sleep(25 * time.Second)
			began := time.Now()
			m.stop()
			if took := time.Since(began); took > 6*time.Second {
				t.Errorf("stopping took %v", took)
			}
			m.engine.set(func() { m.engine.listTime = 0 })
			m.startNode()
		}},
		"off at each midnight after a gap": {"-++", func(m *machine) {
			m.stop()
			m.flood(300)
			for range 3 {
				m.sleepUntilMidnight(8 * time.Hour)
				m.startNode()
				m.stop()
			}
			m.startNode()
		}},
		"a gap hides a run across a missed midnight": {"--+", func(m *machine) {
			m.stop()
			m.toggle("night")
			m.flood(300)
			m.sleepUntilMidnight(time.Hour)
			m.toggle("night")
			m.startNode()
		}},
		"containers start and end at midnight": {"+++", func(m *machine) {
			m.sleepUntilMidnight(-3 * time.Second)
			for i := range 100 {
				m.toggle(fmt.Sprint("job-", i%7))
				time.Sleep(110 * time.Millisecond)
			}
		}},
		"a container ends right after the list": {"+++", func(m *machine) {
			m.toggle("job")
			m.sleepUntilMidnight(time.Second)
			m.probe()
			time.Sleep(listDelay / 2)
			m.toggle("job")
		}},
		"the list is ahead of the events": {"+++", func(m *machine) {
			m.sleepUntilMidnight(time.Second)
			m.startSilently("slow")
			m.probe()
			time.Sleep(3 * time.Second)
			m.emit("slow", runs.Start)
		}},
		"a container waits for its restart at midnight": {"+++", func(m *machine) {
			m.sleepUntilMidnight(-30 * time.Second)
			m.crashLoop()
		}},
		"the node stops right after midnight": {"+++", func(m *machine) {
			m.sleepUntilMidnight(time.Second)
			m.toggle("job")
			m.stop()
			m.startNode()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, since := newMachine(t, 2), time.Now()
				m.engine.memory = 256
				m.simulate(0)
				time.Sleep(day + day/2)
				m.probe()
				tt.run(m)
				time.Sleep(4 * day)
				for i, want := range tt.want {
					since = since.Add(day)
					proof := must(m.journal.ProveStretch(t.Context(), since, since.Add(day), m.author))
					p := must(journal.CheckStretch(proof, nil))[0]
					if p.Period.Complete != (want == '+') {
						t.Errorf("day %d: complete: %t, with %v and %v", i+1, p.Period.Complete, p.Period.Lacks, p.Period.Gaps)
					}
					if got, ran := namedIn(p), m.ranOn(since); p.Period.Complete && !slices.Equal(got, ran) {
						t.Errorf("day %d names %v, want %v", i+1, got, ran)
					}
				}
			})
		})
	}
}

// namedIn returns the IDs of the containers that ran according to a proof.
func namedIn(p api.ProvedStretch) (ids []string) {
	for _, e := range p.Period.Running {
		ids = append(ids, e.ID)
	}
	for _, e := range p.Entries {
		if daylist.Starts(&e.Event) {
			ids = append(ids, e.ID)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}

func (m *machine) ranOn(day time.Time) (ids []string) {
	for _, r := range m.ran {
		if r.overlaps(day, day.Add(daylist.Day)) {
			ids = append(ids, r.id)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}

// If Docker had no event since an hour before the journal began, only an empty history makes a restart a gap.
func TestRestartOnQuietHost(t *testing.T) {
	t.Parallel()
	for history, want := range map[int]int{0: 1, 1: 0} {
		synctest.Test(t, func(t *testing.T) {
			m := newMachine(t, 2)
			m.startSilently("service")
			m.flood(history)
			time.Sleep(2 * time.Hour)
			m.startNode()
			m.stop()
			m.startNode()
			entries := must(m.journal.Last(t.Context(), journal.Filter{}, 0, 100))
			if gaps := slices.DeleteFunc(entries, func(e api.JournalEntry) bool { return e.Action != runs.Gap }); len(gaps) != want {
				t.Errorf("with %d events in Docker's history: gaps %v, want %d", history, gaps, want)
			}
		})
	}
}

// A container that was renamed during a gap is listed under its new name.
func TestRenameInGapIsFound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t, 2)
		m.simulate(0)
		m.stop()
		m.flood(300)
		m.engine.set(func() { m.engine.list = strings.Replace(m.engine.list, `"/c-service"`, `"/web/db","/renamed"`, 1) })
		m.startNode()
		if entries := must(m.journal.Last(t.Context(), journal.Filter{Container: "renamed"}, 0, 100)); len(entries) == 0 {
			t.Error("no entry has the new name")
		}
	})
}

// After a restart, the replayed health checks of a removed container are not taken for a user's commands.
func TestProbesOfRemovedContainer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t, 2)
		m.simulate(0)
		m.probe()
		m.engine.set(func() { clear(m.engine.containers) })
		m.toggle("service")
		m.emit("service", runs.Destroy)
		m.stop()
		m.startNode()
		for _, e := range must(m.journal.Last(t.Context(), journal.Filter{}, 0, 100)) {
			if e.Action == runs.Exec {
				t.Errorf("recorded %+v", e)
			}
		}
	})
}

// Old services come last in Docker's list, after any number of jobs that nobody removed.
func TestLongListKeepsRunningContainers(t *testing.T) {
	t.Parallel()
	list := `[{"Id":"a","State":"exited"},{"Id":"b","State":"exited"},{"Id":"c","State":"running"}]`
	got, err := readList(strings.NewReader(list), 1)
	if err != nil || len(got) != 2 || got[1].id != "c" {
		t.Errorf("got %v, %v; want a and c", got, err)
	}
}
