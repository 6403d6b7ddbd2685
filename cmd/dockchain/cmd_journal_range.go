package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
)

func runProveRange(ctx context.Context, g *global, host string, o journalOptions) error {
	times, err := o.request(g.ui.now())
	if err != nil {
		return &usageError{err: err, command: "dockchain journal prove"}
	}
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.ProveStretch(ctx, api.StretchRequest{Host: host, Since: times.Since, Until: times.Until})
		if err != nil {
			return fmt.Errorf("proving a range of the journal: %w", withListHint("dockchain journal --all", err))
		}
		for _, s := range res.Missing {
			g.ui.note("missing: nothing is known here of %s", s)
		}
		proved, err := journal.CheckStretch([]byte(res.Proof), nil)
		if err != nil {
			return fmt.Errorf("checking the new proof: %w", err)
		}
		for _, p := range proved {
			noteGaps(g.ui, "", p.Period.Gaps)
		}
		noteWholeDays(g.ui, times.Since, times.Until)
		for _, s := range res.Sealed {
			g.ui.note("%s stays sealed in the proof; people to whom it is disclosed can read it there", s)
		}
		for _, s := range res.Opened {
			g.warn("%s is plain text in the proof, because you can read it; so can anybody who gets the file", s)
		}
		if len(res.Sealed) > 0 && len(res.Opened) == 0 && slices.ContainsFunc(proved, hasPlainEntries) {
			g.warn("the proof also has entries that were copied unsealed; anybody who gets the file can read those")
		}
		return g.ui.print(view{value: res, lines: strings.Split(strings.TrimSuffix(res.Proof, "\n"), "\n"), noWrap: true})
	})
}

// hasPlainEntries reports whether p, which was checked without keys, shows any entry.
func hasPlainEntries(p api.ProvedStretch) bool {
	return len(p.Entries)+len(p.Period.Running)+len(p.Period.Possible) > 0
}

// runCheckRange verifies b, a proof for a range of journal entries, and prints the entries. It contacts the node only
// if entries are encrypted, to get the per-day decryption keys.
func runCheckRange(ctx context.Context, g *global, b []byte) error {
	all, err := journal.CheckStretch(b, nil)
	if err != nil {
		return err
	}
	keys, why := rangeKeys(ctx, g, all)
	if len(keys) > 0 {
		if all, err = journal.CheckStretch(b, keys); err != nil {
			return err
		}
	}
	var list []api.JournalEntry
	var lines []string
	for _, p := range all {
		list = append(list, p.Entries...)
		lines = append(lines, fmt.Sprintf("the proof holds: these are entries %d to %d of journal %d of author %s", p.First, p.Last, p.Journal, p.Author))
		if p.Withheld > 0 && p.Period.Complete {
			lines = append(lines, "it skips "+formatEntryCount(uint64(p.Withheld))+" recorded outside the period")
		} else if p.Withheld > 0 {
			lines = append(lines, "it does not show "+formatEntryCount(uint64(p.Withheld))+" between them")
		}
		if p.Sealed > 0 {
			lines = append(lines, formatEntryCount(uint64(p.Sealed))+" cannot be read: "+why)
		}
		lines = append(lines, replacedKeysLines(p)...)
		lines = append(lines, cosignedLines(p.Witnesses)...)
	}
	v := journalView(g.ui, list)
	v.value, v.lines, v.emptyHint = all, lines, ""
	err = g.ui.print(v)
	for _, p := range all {
		noteProvedPeriod(g.ui, p)
	}
	return err
}

// rangeKeys returns the keys that the user has for decrypting the journal entries in all. Each day's entries have
// their own key. If some entries stay unreadable, why gives the reason.
func rangeKeys(ctx context.Context, g *global, all []api.ProvedStretch) (keys journal.Keys, why string) {
	req := api.OpenRequest{Author: string(all[0].Author)}
	for _, p := range all {
		req.Days = append(req.Days, p.Days...)
	}
	keys, why = journal.Keys{}, "they are damaged"
	if req.Days == nil {
		return keys, why
	}
	err := g.withData(ctx, func(c *api.Client) error {
		var reasons []string
		res, err := c.Open(ctx, req)
		for i, d := range res.Days[:min(len(res.Days), len(req.Days))] {
			if d.Key != nil {
				keys[req.Days[i].JournalDay] = d.Key
			} else {
				reasons = append(reasons, oneLine(d.Why))
			}
		}
		why = cmp.Or(joinReasons(reasons), why)
		return err
	})
	if err != nil {
		why = "they are sealed, and your keys are not available: " + oneLine(err.Error())
	}
	return keys, why
}

// joinReasons names each reason once. Days differ if the trustees have changed.
func joinReasons(reasons []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(reasons))), "; for others, ")
}

func cosignedLines(all []api.JournalWitness) (lines []string) {
	for _, w := range all {
		lines = append(lines, "cosigned "+formatTimestamp(w.Time)+" by "+w.Key)
	}
	if len(all) == 0 {
		return []string{
			"no witness had cosigned it: it is the author's word alone",
			"proofs include no timestamps; dockchain journal verify shows those on the journal's machine",
		}
	}
	return lines
}
