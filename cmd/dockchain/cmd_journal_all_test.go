package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

func TestAllJournalsView(t *testing.T) {
	t.Parallel()
	v := allJournalsView(newUI(nil, nil), []api.HostEntry{{Host: "web", Author: "bafk", JournalEntry: api.JournalEntry{Number: 7, Event: runs.Event{Kind: runs.Container, Action: runs.Start, Name: "shop"}}}})
	if v.header[0] != "HOST" || len(v.rows[0]) != len(v.header) || v.rows[0][0] != "web" || !strings.Contains(strings.Join(v.rows[0], " "), "shop") {
		t.Errorf("%q\n%q", v.header, v.rows)
	}
}

// Followed entries share one header, and an empty batch prints nothing.
func TestFollowedHosts(t *testing.T) {
	t.Parallel()
	var out, errs bytes.Buffer
	u := &ui{out: &out, err: &errs, format: formatTable}
	one := []api.HostEntry{{Host: "web", JournalEntry: api.JournalEntry{Event: runs.Event{Kind: runs.Container, Action: runs.Start, Name: "shop"}}}}
	for i, list := range [][]api.HostEntry{nil, one, nil, one} {
		if err := u.printMore(allJournalsView(u, list), i == 0); err != nil {
			t.Fatal(err)
		}
	}
	if text := out.String(); strings.Count(text, "HOST") != 1 || strings.Count(text, "shop") != 2 || strings.Count(text, "\n") != 3 || errs.Len() > 0 {
		t.Errorf("%s\n%s", text, &errs)
	}
}

func TestJournalCopiesInStatus(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)
	var got []string
	addJournalCopies(func(name, value string) { got = append(got, name+" "+value) }, &ui{now: func() time.Time { return now }}, api.Status{
		JournalCopiedTo: []api.JournalCopiedTo{{Peer: "12D3", Entries: 5}, {Peer: "12D5"}, {Peer: "12D4", Behind: 3, Error: "it is away"}},
		JournalCopies: []api.JournalCopy{
			{Name: "web", Entries: 12, Heard: now}, {Name: "db", Entries: 3, Heard: now.Add(-time.Hour), Silent: true}, {Name: "old", Entries: 5, Wrong: "shorter"},
		},
	})
	want := []string{
		"journal copied to 12D3 is up to date", "journal copied to 12D5, nothing yet", "journal copied to 12D4 is 3 behind: it is away",
		"journal of web, entries up to number 12", "journal of db, entries up to number 3; SILENT for 1 h",
		"journal of old, entries up to number 5; ENTRIES ARE MISSING on that machine, but are kept here",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}
