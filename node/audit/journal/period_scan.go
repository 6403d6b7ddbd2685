package journal

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// periodScan derives a Period from entries in journal order. Queries, provers and verifiers all use it.
type periodScan struct {
	since, until time.Time
	next         uint64 // number of the first entry that was not added
	done         bool   // later entries say nothing about the period, unless the clock was set back
	sawSealed    bool   // an entry could not be read
	lastSealed   uint64 // the last such entry that may be from before the period
	pruned       bool   // the oldest entries are gone
	horizon      uint64 // no entry from this number on is dated within the period

	live      map[string]bool // IDs of the containers that are running as of the latest entry
	confirmed bool            // live is whole: it comes from a confirmed daily list, and no gap followed
	begin     runs.Event      // the head of the latest daily list
	unread    int             // how many entries of that list are still to come
	gapSince  time.Time       // the start of the latest gap

	running, possible map[string]rawEntry // by container ID
	unended           map[string]bool     // the containers in running whose end was not read yet
	renames           map[string]rawEntry // by container ID: the last one between its entry in running and the period
	gaps              []rawEntry
	list, earlierGap  []rawEntry // the last head of a list and the last gap before the period, if any
	missedEnds        []rawEntry // the entries that moved a container from running to possible
	step              []rawEntry // the last step of the clock that touches the period, if any
}

// rawEntry is an entry that is not decoded yet.
type rawEntry struct {
	number uint64
	record
}

func (e rawEntry) clone() rawEntry {
	e.leaf = bytes.Clone(e.leaf)
	return e
}

func byNumber(a, b rawEntry) int { return cmp.Compare(a.number, b.number) }

func newPeriodScan(since, until time.Time) *periodScan {
	if until.IsZero() {
		until = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	return &periodScan{
		since:    since,
		until:    until,
		live:     map[string]bool{},
		running:  map[string]rawEntry{},
		possible: map[string]rawEntry{},
		unended:  map[string]bool{},
		renames:  map[string]rawEntry{},
	}
}

// peek returns the string after prefix in a raw entry. It is much faster than decoding, but knows no escapes.
func peek(leaf []byte, prefix string) []byte {
	_, rest, _ := bytes.Cut(leaf[min(len(leaf), saltSize):], []byte(prefix))
	return rest[:max(0, bytes.IndexByte(rest, '"'))]
}

// timeOfEntry returns the time of a raw entry, or zero if it is unreadable.
func timeOfEntry(leaf []byte) (t time.Time) {
	if t.UnmarshalText(peek(leaf, `{"at":"`)) != nil {
		e, _ := DecodeEntry(leaf)
		return e.At
	}
	return t
}

func (s *periodScan) isOver() bool { return s.done && s.next >= s.horizon }

// add processes entry number n, unless the scan is past it.
func (s *periodScan) add(n uint64, r record) {
	if n < s.next {
		return
	}
	s.next = n + 1
	if r.isSealed() {
		s.sawSealed = true
		s.done = s.done || !r.day().Begins().Before(s.until)
		if r.day().Begins().Before(s.since) { // it may be the end of any container
			s.lastSealed = n
			maps.Copy(s.possible, s.running)
			clear(s.running)
			clear(s.unended)
		}
		return
	}
	if s.done && (isMark(r.leaf) || !timeOfEntry(r.leaf).Before(s.until)) {
		return
	}
	s.done = false
	raw := rawEntry{n, r}
	switch action := peek(r.leaf, `,"action":"`); string(action) {
	case runs.Start, runs.Die, runs.Destroy:
		id := string(peek(r.leaf, `,"id":"`))
		s.addContainer(raw, &runs.Event{At: timeOfEntry(r.leaf), Action: string(action), ID: id})
	case runs.Rename:
		if id := string(peek(r.leaf, `,"id":"`)); s.unended[id] && timeOfEntry(r.leaf).Before(s.since) {
			s.renames[id] = raw.clone()
		}
	case runs.Found, runs.Gap, daylist.Begin, daylist.Running, daylist.End, daylist.ClockStep:
		if e, err := DecodeEntry(r.leaf); err == nil {
			s.addWatch(raw, &e)
		}
	}
}

func (s *periodScan) addWatch(raw rawEntry, e *runs.Event) {
	switch {
	case e.Action == runs.Found:
		s.addContainer(raw, e)
	case e.Action == daylist.Running:
		s.addContainer(raw, e)
		s.setUnread(s.unread - 1)
	case e.Action == daylist.Begin:
		if s.begin = *e; !e.At.After(s.since) {
			s.list = []rawEntry{raw.clone()}
			clear(s.live)
			clear(s.running)
			clear(s.possible)
			clear(s.unended)
			clear(s.renames)
		}
		count, _ := strconv.Atoi(e.ID)
		s.setUnread(count)
	case e.Action == daylist.ClockStep:
		from := *cmp.Or(e.Since, &e.At)
		isBefore := from.Before(s.since) && e.At.Before(s.since)
		if !isBefore && (from.Before(s.until) || e.At.Before(s.until)) {
			s.step = []rawEntry{raw.clone()}
		}
	case e.Action == runs.Gap, e.Since != nil:
		s.addGap(raw, e)
	}
}

func (s *periodScan) setUnread(n int) {
	if s.unread = n; n == 0 && s.begin.Why != daylist.Unconfirmed {
		s.confirmed, s.done = true, !s.begin.At.Before(s.until)
	}
}

// addGap processes a gap, or the end of a day within one.
func (s *periodScan) addGap(raw rawEntry, e *runs.Event) {
	since := *cmp.Or(e.Since, &e.At)
	switch {
	case !since.Before(s.until): // only the next list can still add something: containers whose start was pruned
		s.done = !s.pruned || !s.begin.At.IsZero() || since.Sub(s.until) > daylist.Day
	case e.At.Before(s.since):
		s.earlierGap = []rawEntry{raw.clone()}
	case len(s.gaps) > 0 && since.Equal(s.gapSince): // the same gap lasted longer
		s.gaps[len(s.gaps)-1] = raw.clone()
	default:
		s.gaps = append(s.gaps, raw.clone())
	}
	s.confirmed, s.gapSince = false, since
}

// addContainer processes an entry that says whether a container is running.
func (s *periodScan) addContainer(raw rawEntry, e *runs.Event) {
	if e.ID == "" {
		return
	}
	starts := daylist.Starts(e)
	isBefore := e.At.Before(s.since) || (e.Action == daylist.Running && e.At.Equal(s.since))
	wasRunning := e.Action == runs.Die || (starts && e.Action != runs.Start)
	ranInGap := e.Action == runs.Found && e.Why == "exited" && len(s.gaps) > 0
	isUnlisted := e.At.After(s.until) || e.Action == daylist.Running
	switch {
	case isBefore && starts:
		s.running[e.ID], s.unended[e.ID] = raw.clone(), true
		delete(s.renames, e.ID)
	case isBefore:
		delete(s.renames, e.ID)
		delete(s.running, e.ID)
		delete(s.possible, e.ID)
		delete(s.unended, e.ID)
	case s.unended[e.ID] && !wasRunning: // its end was missed
		if !s.confirmed && s.gapSince.Before(s.since) {
			s.possible[e.ID], s.missedEnds = s.running[e.ID], append(s.missedEnds, raw.clone())
			delete(s.running, e.ID)
		}
		delete(s.unended, e.ID)
	case s.unended[e.ID] && !starts:
		delete(s.unended, e.ID)
	case (wasRunning || ranInGap) && !s.confirmed && !s.live[e.ID] && isUnlisted:
		if len(s.possible) < maxPossible {
			s.possible[e.ID] = raw.clone() // its start was missed
		}
	}
	if starts {
		s.live[e.ID] = true
	} else {
		delete(s.live, e.ID)
	}
}

// maxPossible bounds the containers with a missed start. They all existed at once, and the watcher tracks no more.
const maxPossible = 16 << 10

func (s *periodScan) period() api.JournalPeriod {
	p := api.JournalPeriod{
		Running:  decodeEntries(slices.SortedFunc(maps.Values(s.running), byNumber)),
		Possible: decodeEntries(slices.SortedFunc(maps.Values(s.possible), byNumber)),
		Gaps:     decodeEntries(s.gaps),
	}
	for _, rename := range decodeEntries(slices.Collect(maps.Values(s.renames))) {
		for _, list := range [][]api.JournalEntry{p.Running, p.Possible} {
			if i := slices.IndexFunc(list, func(e api.JournalEntry) bool { return e.ID == rename.ID }); i >= 0 {
				list[i].Name = rename.Name
			}
		}
	}
	if s.step != nil {
		p.Lacks = []string{"the clock jumped, so entries may be missing or have wrong times"}
	}
	return p
}

// evidence returns the entries that another scan needs, besides those within the period, to reach the same result.
// It omits the containers that a sealed entry may have ended, because that scan would take them for running.
func (s *periodScan) evidence() []rawEntry {
	var containers []rawEntry
	for _, byID := range []map[string]rawEntry{s.renames, s.running, s.possible} {
		containers = slices.AppendSeq(containers, maps.Values(byID))
	}
	containers = slices.DeleteFunc(containers, func(e rawEntry) bool { return e.number < s.lastSealed })
	return slices.Concat(s.list, s.earlierGap, s.gaps, s.missedEnds, s.step, containers)
}

// decodeEntries skips corrupt entries, which Verify reports.
func decodeEntries(raw []rawEntry) (out []api.JournalEntry) {
	for _, r := range raw {
		if e, err := DecodeEntry(r.leaf); err == nil && r.isIntact() {
			out = append(out, api.JournalEntry{Number: r.number, Event: e})
		}
	}
	return out
}
