package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// maxAllJournals is the maximum number of entries that "journal --all" requests, across all hosts.
const maxAllJournals = 1000

// runAllJournals prints the latest container events from this host's journal, and from other hosts' journals that are
// replicated to this node.
func runAllJournals(ctx context.Context, g *global, o journalOptions, req api.JournalRequest) error {
	if o.number > maxAllJournals && o.number != wholePeriod {
		return &usageError{err: fmt.Errorf("--all shows at most %d entries", maxAllJournals), command: "dockchain journal"}
	}
	req.Limit = min(o.number, maxAllJournals)
	if o.follow {
		return g.withNode(ctx, func(c *api.Client) error { return followAllJournals(ctx, g, c, req) })
	}
	return g.withData(ctx, func(c *api.Client) error {
		req.Limit = min(req.Limit+1, maxAllJournals) // one more shows that the list is cut
		page, err := c.AllJournals(ctx, req)
		isFull := len(page.Entries) == req.Limit
		if err == nil && isFull && o.number == wholePeriod {
			page.Entries, err = readAllJournals(ctx, c, req)
		}
		if err != nil {
			return err
		}
		err = g.ui.print(allJournalsView(g.ui, page.Entries[max(0, len(page.Entries)-o.number):]))
		noteUnlisted(g.ui, page)
		if isFull && o.number != wholePeriod {
			noteCut(g.ui, o.number)
		}
		return err
	})
}

// readAllJournals returns all entries of all hosts that match req, sorted by time.
func readAllJournals(ctx context.Context, c *api.Client, req api.JournalRequest) (all []api.HostEntry, _ error) {
	req.Ends = map[string]uint64{}
	for {
		page, err := c.AllJournals(ctx, req)
		if err != nil || len(page.Entries) == 0 {
			slices.SortStableFunc(all, func(a, b api.HostEntry) int { return a.At.Compare(b.At) })
			return all, err
		}
		all, req.Ends = append(all, page.Entries...), page.Next
	}
}

// followAllJournals prints the latest entries of all journals, and then new entries as they arrive. Entries from other
// hosts arrive later than local ones.
func followAllJournals(ctx context.Context, g *global, c *api.Client, req api.JournalRequest) error {
	for header := true; ; header = false {
		var page api.HostEntries
		err := g.retryAfterRestart(ctx, c, func() (err error) {
			page, err = c.AllJournals(ctx, req)
			return err
		})
		if err == nil {
			err = g.ui.printMore(allJournalsView(g.ui, page.Entries), header)
		}
		if err != nil {
			return err
		}
		noteUnlisted(g.ui, page)
		req.Ends, req.Limit, req.Wait = page.Next, maxAllJournals, longPollTimeout
	}
}

// noteUnlisted prints on stderr each host's period, and how many of its encrypted entries could not be shown.
func noteUnlisted(u *ui, page api.HostEntries) {
	for _, p := range page.Periods {
		notePeriod(u, oneLine(p.Host)+": ", &p.JournalPeriod)
	}
	for _, s := range page.Sealed {
		u.note("not shown: %s of %s, from %s to %s: %s", formatEntryCount(s.Entries), s.Host,
			formatTimestamp(s.Since), formatTimestamp(s.Until), oneLine(s.Why))
	}
}

// allJournalsView returns a table of container events from the journals of several hosts, with a HOST column.
func allJournalsView(u *ui, list []api.HostEntry) view {
	entries := make([]api.JournalEntry, len(list))
	for i, e := range list {
		entries[i] = e.JournalEntry
	}
	v := journalView(u, entries)
	v.value, v.list = list, anyList(list)
	if list == nil {
		v.value = []api.HostEntry{}
	}
	v.header = slices.Insert(slices.Clone(v.header), 0, "HOST")
	for i, e := range list {
		v.rows[i] = slices.Insert(v.rows[i], 0, e.Host)
	}
	return v
}

// addJournalCopies adds status rows for the peers that replicate this node's journal, and for the journals that this
// node replicates.
func addJournalCopies(add func(name, value string), u *ui, s api.Status) {
	for _, t := range s.JournalCopiedTo {
		text := shorten(t.Peer, 60) + " is up to date"
		switch {
		case t.Behind > 0:
			text = fmt.Sprintf("%s is %d behind", shorten(t.Peer, 60), t.Behind)
		case t.Entries == 0:
			text = shorten(t.Peer, 60) + ", nothing yet"
		}
		if t.Error != "" {
			text += ": " + oneLine(t.Error)
		}
		add("journal copied to", text)
	}
	for _, c := range s.JournalCopies {
		text := fmt.Sprintf("%s, entries up to number %d", shorten(c.Name, 20), c.Entries)
		if c.Entries == 0 {
			text = shorten(c.Name, 20) + ", nothing yet"
		}
		if c.Silent {
			text += "; SILENT for " + u.age(c.Heard)
		}
		switch c.Wrong {
		case "":
		case "shorter":
			text += "; ENTRIES ARE MISSING on that machine, but are kept here"
		default:
			text += "; it WAS CHANGED on that machine; the original is kept here"
		}
		if c.Missed > 0 {
			text += fmt.Sprintf("; %d entries were deleted there before they were copied", c.Missed)
		}
		add("journal of", text)
	}
}
