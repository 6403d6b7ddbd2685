package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
)

// Errors returned by "journal verify".
var (
	errChangedJournal     = errors.New("the journal was changed")
	errUnwitnessedJournal = errors.New("no witness has cosigned the journal, so anyone with root access here could have rewritten it")
)

func newJournalVerifyCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "verify [FILE]",
		Short: "Check the journal for tampering, even by root",
		Long: `Check the journal for tampering, even by root. The command reads the whole journal and asks the
witnesses what they saw of it. If entries are missing or changed, it names them and exits with
code 12. It reports a missing journal for a week. Exit code 3 means that the journal has neither
witnesses nor dates, so root could rewrite all of it.

With dockchain run --timestamp, it also says which entries existed before which day, and names
those that claim to be more than a day older. A date means "not later than", never "not earlier".

Entries that no witness has cosigned yet are unproven. Usually these are the entries of the last
second.

FILE is the output of dockchain journal prove. It is checked by itself, without a node. If it
has sealed entries, you see those that were disclosed to you.`,
		Example: `  dockchain journal verify
  dockchain journal verify -o json
  dockchain journal verify entry.proof`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return runJournalVerify(cmd.Context(), g)
			}
			if err := runJournalCheck(cmd.Context(), g, cmd.InOrStdin(), args[0]); err != nil {
				return fmt.Errorf("checking %s: %w", args[0], err)
			}
			return nil
		},
	}
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}, complete: offerFiles})
}

func runJournalVerify(ctx context.Context, g *global) error {
	g.ui.startSpinner("reading the journal, and asking witnesses")
	return g.withNode(ctx, func(c *api.Client) error {
		res, err := c.VerifyJournal(ctx)
		if err == nil && res.Refused != "" {
			err = fmt.Errorf("%w: %s", errNoJournal, res.Refused)
		}
		if err == nil {
			err = g.ui.print(journalCheckView(res))
		}
		if err == nil {
			err = journalCheckError(res, g.ui.now())
		}
		if err != nil {
			return fmt.Errorf("verifying the journal: %w", err)
		}
		return nil
	})
}

// lostJournalTTL is how long "journal verify" keeps failing for a missing journal after a new journal has replaced it.
const lostJournalTTL = 7 * 24 * time.Hour

func missingJournal(number, cosigned uint64) string {
	return fmt.Sprintf("journal %d, of which witnesses had cosigned %s, is missing here", number, formatEntryCount(cosigned))
}

// recentlyLost reports whether the loss of a journal (a signed log of container events) was noticed less than
// lostJournalTTL ago. That local time could be forged, so it also returns true if a witness saw the journal that
// recently.
func recentlyLost(l api.JournalLost, now time.Time) bool {
	return l.Noticed.IsZero() || now.Sub(l.Noticed) < lostJournalTTL || now.Sub(l.Last) < lostJournalTTL
}

// journalCheckError returns an error if c shows that the journal was tampered with, or that it has neither
// cosignatures nor timestamps.
func journalCheckError(c api.JournalCheck, now time.Time) error {
	var wrong []string
	if b := c.Before; b != nil && !b.Restored && now.Sub(b.Time) < lostJournalTTL {
		wrong = append(wrong, missingJournal(b.Journal, b.Cosigned))
	}
	for _, l := range c.Lost {
		if recentlyLost(l, now) {
			wrong = append(wrong, missingJournal(l.Journal, l.Cosigned))
		}
	}
	for _, f := range c.Faults {
		wrong = append(wrong, f.String())
	}
	for _, w := range c.Witnesses {
		if w.IsBad() {
			wrong = append(wrong, "witness "+w.Witness+" "+witnessStateText(w, c.Entries))
		}
	}
	if c.Dates != nil && c.Dates.Changed != nil {
		d := *c.Dates.Changed
		wrong = append(wrong, fmt.Sprintf("the date of %s is gone: before %s, %s dated others than those here",
			formatRange(d), formatTimestamp(d.Before), d.By))
	}
	switch {
	case len(wrong) > 0:
		return fmt.Errorf("%w: %s", errChangedJournal, strings.Join(wrong, "; "))
	case c.Dates != nil && len(c.Dates.Days) > 0:
	case c.CosignedBy == 0 && (c.Entries > 0 || !c.Configured):
		return errUnwitnessedJournal
	}
	return nil
}

// witnessStateText describes whether the journal entries that the witness w cosigned match this node's journal. The
// here argument is the number of entries in that journal.
func witnessStateText(w api.JournalSeen, here uint64) string {
	switch w.State {
	case api.JournalSame:
		return fmt.Sprintf("cosigned %d entries", w.Size)
	case api.JournalAhead:
		return fmt.Sprintf("cosigned %d entries, of which %d are missing here", w.Size, w.Size-here)
	case api.JournalDifferent:
		return fmt.Sprintf("cosigned %d entries that are not those here", w.Size)
	case api.JournalUnseen:
		return "has seen nothing of it"
	}
	return "does not answer"
}

func journalCheckView(c api.JournalCheck) view {
	v := view{value: c, list: anyList(c.Witnesses)}
	for _, f := range c.Faults {
		v.lines = append(v.lines, f.String())
	}
	for _, w := range c.Witnesses {
		v.names = append(v.names, w.Witness)
		line := w.Witness + " " + witnessStateText(w, c.Entries)
		if w.Why != "" {
			line += ": " + oneLine(w.Why)
		}
		if w.State != api.JournalSame || w.Size != c.Cosigned {
			v.lines = append(v.lines, line)
		}
	}
	if b := c.Before; b != nil && b.Restored {
		v.lines = append(v.lines, fmt.Sprintf("this node was restored from a backup: "+
			"journal %d went before this one, with %s that witnesses had cosigned", b.Journal,
			formatEntryCount(b.Cosigned)))
	} else if b != nil {
		v.lines = append(v.lines, missingJournal(b.Journal, b.Cosigned))
	}
	for _, l := range c.Lost {
		v.lines = append(v.lines, missingJournal(l.Journal, l.Cosigned))
	}
	v.lines = append(v.lines, journalDateLines(c.Dates)...)
	says := formatEntryCount(c.Entries)
	if c.CosignedBy > 0 {
		says += fmt.Sprintf(", %d of them cosigned by %s", c.Cosigned, formatWitnessCount(c.CosignedBy))
	}
	v.lines = append(v.lines, says)
	return v
}

func formatEntryCount(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return strconv.FormatUint(n, 10) + " entries"
}

func formatWitnessCount(n int) string {
	if n == 1 {
		return "1 witness"
	}
	return strconv.Itoa(n) + " witnesses"
}

func newJournalProveCommand(g *global) command {
	o, host := journalOptions{number: 1}, ""
	cmd := &cobra.Command{
		Use:   "prove [ENTRY]",
		Short: "Print a proof of a journal entry or a time range",
		Long: `Print a proof that the journal had this entry when witnesses saw it. ENTRY is its number. The
proof shows no other entry, and needs no node: dockchain journal verify FILE checks it. For other
tools it is a C2SP tlog-proof, with the entry in its extra data.

With --since, it proves all entries of that time, and that none is missing between them. --host
takes them from the copy of another machine's journal. The command says which hours are missing.
The proof also names containers that were already running. Only whole UTC days can be complete.`,
		Example: `  dockchain journal prove 4711 > entry.proof
  dockchain journal prove --since 2026-03-03 --until 2026-03-05 > march.proof
  dockchain journal prove --host web --since yesterday > web.proof`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && o.since != "":
				return runProveRange(cmd.Context(), g, host, o)
			case len(args) == 0 || o.since+o.until+host != "":
				return &usageError{err: errors.New("give either ENTRY, or --since TIME"), command: cmd.CommandPath()}
			}
			n, err := strconv.ParseUint(strings.TrimSpace(args[0]), 10, 63)
			if err != nil {
				return &usageError{err: fmt.Errorf("%s: want the number of an entry, which dockchain journal shows", args[0]), command: cmd.CommandPath()}
			}
			return g.withData(cmd.Context(), func(c *api.Client) error {
				res, err := c.ProveJournal(cmd.Context(), n)
				if err != nil {
					return fmt.Errorf("proving entry %d of the journal: %w", n, withListHint("dockchain journal", err))
				}
				return g.ui.print(view{value: res, names: []string{args[0]}, lines: strings.Split(strings.TrimSuffix(res.Proof, "\n"), "\n")})
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.since, "since", "", "`time`: start of the range, as for dockchain journal")
	f.StringVar(&o.until, "until", "", "`time`: end of the range (default: now)")
	f.StringVar(&host, "host", "", "`author`: machine whose journal is copied here (default: this one)")
	return declare(cmd, onWholeNode, signsNothing, traits{
		args:      []nameKind{notAName},
		nameFlags: []string{"host"},
	})
}

// runJournalCheck verifies the proof of journal entries in the file called name. It needs no running node.
func runJournalCheck(ctx context.Context, g *global, stdin io.Reader, name string) error {
	b, err := loadFile(stdin, name, api.MaxStretch)
	if err != nil {
		return err
	}
	if len(b) <= api.MaxStretch { // otherwise it is cut short, and the checks below refuse it
		text, err := typed.Saved(b)
		if err != nil {
			return explainFile(name, b, fmt.Errorf("%w: %w", api.ErrBadJournalProof, err))
		}
		b = text
	}
	if journal.IsStretch(b) {
		return runCheckRange(ctx, g, b)
	}
	p, err := journal.CheckProof(b)
	if err != nil {
		return explainFile(name, b, err)
	}
	v := journalView(g.ui, []api.JournalEntry{p.JournalEntry})
	v.value, v.list = p, nil
	v.lines = []string{fmt.Sprintf("the proof holds: this is entry %d of journal %d of author %s", p.Number, p.Journal, p.Author)}
	v.lines = append(v.lines, cosignedLines(p.Witnesses)...)
	return g.ui.print(v)
}
