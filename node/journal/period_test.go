package journal

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/node/internal/events/daylist"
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
