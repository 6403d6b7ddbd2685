package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// quietDay returns the entries of a day on which only the named container ran.
func quietDay(midnight time.Time, name string) []runs.Event {
	return []runs.Event{
		{At: midnight, Kind: runs.Watch, Action: daylist.Begin, ID: "1"},
		{At: midnight, Kind: runs.Watch, Action: daylist.Running, ID: name, Name: name},
		{At: midnight.Add(dayLength - 1), Kind: runs.Watch, Action: daylist.End},
	}
}

// proofOfDay returns the proof of a part of a day, which has a list, one event and an end.
func proofOfDay(t testing.TB, from, to time.Duration) []byte {
	j, author, _ := proving(t)
	day := start.Add(dayLength)
	job := runs.Event{At: day.Add(time.Hour), Kind: runs.Container, Action: runs.Start, ID: "job", Name: "job"}
	if err := j.Append(t.Context(), slices.Insert(quietDay(day, "web"), 2, job)); err != nil {
		t.Fatal(err)
	}
	b, err := j.ProveStretch(t.Context(), day.Add(from), day.Add(to), author)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestChangedProofIsNotComplete(t *testing.T) {
	t.Parallel()
	proof := proofOfDay(t, 0, dayLength)
	withhold := func(i int) func(*rangeProof) {
		return func(s *rangeProof) {
			hash := tlog.RecordHash(s.Entries[i][1:])
			s.Entries[i] = append([]byte{otherEntry}, hash[:]...)
		}
	}
	for name, change := range map[string]func(*rangeProof){
		"unchanged":    func(*rangeProof) {},
		"no head":      withhold(0),
		"no container": withhold(1),
		"no event":     withhold(2),
		"no end":       withhold(3),
		"no period":    func(s *rangeProof) { s.periodClaim = periodClaim{} },
		"earlier":      func(s *rangeProof) { s.Since = s.Since.Add(-dayLength) },
		"later":        func(s *rangeProof) { s.Until = s.Until.Add(dayLength) },
	} {
		var s rangeProof
		if err := json.Unmarshal(proof, &s); err != nil {
			t.Fatal(err)
		}
		change(&s)
		if got, err := s.check(nil); err != nil || got.Period.Complete != (name == "unchanged") {
			t.Errorf("%s: %+v, %v", name, got.Period, err)
		}
	}
}

// A list from a clock that was ahead does not hide what came after it.
func TestPeriodAfterWrongClock(t *testing.T) {
	t.Parallel()
	j, day := open(t, testConfig(t)), start.Add(dayLength)
	job := runs.Event{At: day.Add(time.Hour), Kind: runs.Container, Action: runs.Start, ID: "job"}
	all := slices.Concat(quietDay(start, "web"), quietDay(start.AddDate(1, 0, 0), "web"), []runs.Event{job})
	if err := j.Append(t.Context(), all); err != nil {
		t.Fatal(err)
	}
	p, err := j.Period(t.Context(), Filter{Since: day.Add(2 * time.Hour), Until: day.Add(3 * time.Hour)}, true)
	if err != nil || len(p.Running) != 2 {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestNothingIsKnownToRunInTheFuture(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	j := open(t, cfg)
	if err := j.Append(t.Context(), quietDay(start, "web")); err != nil {
		t.Fatal(err)
	}
	if p, err := j.Period(t.Context(), Filter{Since: cfg.Now().Add(2 * dayLength)}, true); err != nil || len(p.Running) > 0 {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestProofOfIrregularDay(t *testing.T) {
	t.Parallel()
	day := start.Add(2 * dayLength)
	noon, later := day.Add(dayLength/2), day.Add(2*dayLength)
	before, whole := quietDay(day.Add(-dayLength), "web"), quietDay(day, "web")
	late := []runs.Event{{At: noon, Kind: runs.Container, Action: runs.Start, ID: "job"}}
	mark := []runs.Event{{At: noon, Kind: runs.Watch, Action: runs.Seen}}
	gap := []runs.Event{
		{At: later, Kind: runs.Watch, Action: runs.Gap, Since: &noon},
		{At: later, Kind: runs.Watch, Action: runs.Found, ID: "job", Why: "exited"},
	}
	for name, tt := range map[string]struct {
		events   []runs.Event
		complete bool
		possible int
	}{
		"event after the end": {slices.Concat(whole, quietDay(later, "web"), late), false, 0},
		"early mark":          {slices.Concat(before[:2], mark, before[2:], whole), true, 0},
		"ran within a gap":    {slices.Concat(whole[:2], gap), false, 1},
		"not watched":         {before[:2], false, 1},
	} {
		j, author, _ := proving(t)
		if err := j.Append(t.Context(), tt.events); err != nil {
			t.Fatal(err)
		}
		b, err := j.ProveStretch(t.Context(), day, day.Add(dayLength), author)
		if err != nil {
			t.Fatal(err)
		}
		all, err := CheckStretch(b, nil)
		if err != nil {
			t.Fatal(err)
		}
		p := all[0].Period
		if p.Complete != tt.complete || len(p.Possible) != tt.possible || p.Complete && all[0].Withheld > 0 {
			t.Errorf("%s: %+v", name, all[0])
		}
	}
}

// A restored host has several journals, and another one may have the period.
func TestPeriodNamesItsJournal(t *testing.T) {
	t.Parallel()
	j := open(t, testConfig(t))
	if err := j.Append(t.Context(), quietDay(start, "web")); err != nil {
		t.Fatal(err)
	}
	p, err := j.Period(t.Context(), Filter{Since: start.Add(-dayLength)}, false)
	if err != nil || strings.Count(fmt.Sprint(p.Lacks), fmt.Sprint("journal ", j.Number())) != 2 {
		t.Errorf("%+v, %v", p, err)
	}
}

// No modified proof names a container that the journal lacks.
func FuzzProvedPeriod(f *testing.F) {
	proof := proofOfDay(f, 2*time.Hour, 3*time.Hour)
	for i := 0; i < len(proof); i += 37 {
		f.Add(slices.Concat(proof[:i], []byte{proof[i] ^ 1}, proof[i+1:]))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		all, _ := CheckStretch(b, nil)
		for _, s := range all {
			for _, e := range s.Period.Running {
				if s.Period.Complete || e.Name != "web" && e.Name != "job" {
					t.Errorf("%+v", s.Period)
				}
			}
		}
	})
}

func TestPeriodHasTheNameAtItsStart(t *testing.T) {
	t.Parallel()
	j, author, _ := proving(t)
	day := start.Add(dayLength)
	rename := func(hour time.Duration, name string) runs.Event {
		return runs.Event{At: day.Add(hour * time.Hour), Kind: runs.Container, Action: runs.Rename, ID: "web", Name: name}
	}
	all := slices.Insert(quietDay(day, "web"), 2, rename(1, "old"), rename(2, "shop"), rename(4, "new"))
	if err := j.Append(t.Context(), all); err != nil {
		t.Fatal(err)
	}
	f := Filter{Since: day.Add(3 * time.Hour), Until: day.Add(5 * time.Hour)}
	if p, err := j.Period(t.Context(), f, true); err != nil || len(p.Running) != 1 || p.Running[0].Name != "shop" {
		t.Errorf("the journal has %+v, %v", p, err)
	}
	proof, err := j.ProveStretch(t.Context(), f.Since, f.Until, author)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := CheckStretch(proof, nil); err != nil || got[0].Period.Running[0].Name != "shop" {
		t.Errorf("the proof has %+v, %v", got, err)
	}
}

// The copy was plain, then sealed while a container ended, and then plain again.
func TestSealedEntryMayEndAContainer(t *testing.T) {
	t.Parallel()
	j, author, _ := proving(t)
	c, day := openCopy(t, t.TempDir(), j.Number(), Limits{}), start.Add(dayLength)
	record := func(hour time.Duration, action, name string) {
		e := runs.Event{At: day.Add(hour * time.Hour), Kind: runs.Container, Action: action, ID: name, Name: name}
		if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
			t.Fatal(err)
		}
	}
	record(1, runs.Start, "ended")
	err := send(t, j, c, 1<<20)
	record(2, runs.Die, "ended")
	p, partErr := j.Part(t.Context(), c.Size(), 1<<20)
	p, sealErr := p.Seal(func(day uint32) (api.LockedDay, []byte, error) {
		return api.LockedDay{JournalDay: api.JournalDay{Seal: 3, Day: day}, Lock: []byte("lock")}, make([]byte, 16), nil
	})
	root, rootErr := j.view().root(j.Size())
	err = errors.Join(err, partErr, sealErr, rootErr, c.Add(p, root))
	record(3, runs.Start, "running")
	record(5, runs.Start, "later")
	signed, signErr := j.Checkpoint(j.Size())
	if err := errors.Join(err, signErr, send(t, j, c, 1<<20)); err != nil {
		t.Fatal(err)
	}
	proof, err := c.ProveStretch(t.Context(), day.Add(4*time.Hour), day.Add(6*time.Hour), author, signed)
	all, checkErr := CheckStretch(proof, nil)
	if err := errors.Join(err, checkErr); err != nil {
		t.Fatal(err)
	}
	got := all[0].Period
	if len(got.Running) != 1 || got.Running[0].Name != "running" || len(got.Possible) > 0 || got.Complete {
		t.Errorf("%d containers are running, and %d may be", len(got.Running), len(got.Possible))
	}
}
