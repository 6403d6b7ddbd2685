package tally

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Events with a wrong clock neither expire counted days nor add false ones.
func TestDaysOfAClockThatWasWrong(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.now(20 * aDay)
	m.run()
	first := happened(0, runs.Start, "4", "d:1", "")
	first.At = time.Unix(9, 0) // it has no battery
	m.say(t,
		happened(0, runs.Start, "1", "a:1", ""),
		happened(10*aDay, runs.Start, "2", "b:1", ""),
		happened(2*365*aDay, runs.Start, "3", "c:1", ""),
		happened(2*365*aDay, runs.Die, "2", "b:1", runs.Clean),
		first, happened(19*aDay, runs.Die, "4", "d:1", runs.Clean),
	)
	want := map[string]int{"a:1": 21, "b:1": 1, "c:1": 11, "d:1": 10}
	all, _ := m.Top(api.TopRequest{})
	for _, i := range all {
		if i.Clean != want[i.Name] {
			t.Errorf("%s ran on %d days, want %d", i.Name, i.Clean, want[i.Name])
		}
	}
	if len(all) != len(want) {
		t.Errorf("%+v", all)
	}
}

// Events that identify an image in varying detail are counted in one record.
func TestOneRowForAnImage(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.run()
	whole := happened(0, runs.Start, "1", "a:1", "")
	named, stored := whole, whole
	named.ID, named.Config, named.Digest = "2", "", ""
	stored.ID, stored.Config = "3", ""
	m.say(t, named, stored, whole, named)
	all, total := m.Top(api.TopRequest{})
	if total != 1 || all[0].Running != 3 || all[0].Config != whole.Config || all[0].Digest != whole.Digest {
		t.Errorf("%+v", all)
	}
	m.stop()
	m.run()
	if again, total := m.Top(api.TopRequest{}); total != 1 || again[0].Running != 3 {
		t.Errorf("after a restart: %+v", again)
	}

	moved := whole // the name means another image by now
	moved.ID, moved.Config, moved.Digest = "4", "sha256:"+moved.Digest[7:], ""
	m.say(t, moved)
	if all, total := m.Top(api.TopRequest{}); total != 2 {
		t.Errorf("with another image of the name: %+v", all)
	}
}

// Duplicate records saved by an older release are merged.
func TestRowsAreJoined(t *testing.T) {
	t.Parallel()
	x := &Tally{now: func() time.Time { return begin }}
	x.reset()
	for _, l := range []fileLine{
		{Image: "a:1", Name: "a:1", Ran: daySet{1}, Ends: map[runs.Class]int{runs.Clean: 1}, Last: dayOf(begin)},
		{Image: "sha256:aa", Config: "sha256:aa", Name: "a:1", Ran: daySet{2}, Ends: map[runs.Class]int{runs.Clean: 2}, Last: dayOf(begin)},
		{Container: "1", Of: "a:1", Since: dayOf(begin)},
	} {
		if err := x.loadLine(&l); err != nil {
			t.Fatal(err)
		}
	}
	x.mergeDuplicates()
	if all, total := x.Top(api.TopRequest{}); total != 1 || all[0].Running != 1 || all[0].Ends[runs.Clean] != 3 || all[0].Config != "sha256:aa" {
		t.Errorf("%+v", all)
	}
}
