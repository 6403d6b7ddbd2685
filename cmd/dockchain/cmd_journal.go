package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// errNoJournal means that the node keeps no journal (its signed record of container events), because its type of
// author identity does not support one.
var errNoJournal = errors.New("this node has no journal")

// wholePeriod is the number of entries to show if a period has both ends, and -n is not given.
const wholePeriod = math.MaxInt

type journalOptions struct {
	image, container string
	since, until     string
	number           int
	follow           bool
	all              bool
}

func newJournalCommand(g *global) command {
	o := journalOptions{number: 100}
	cmd := &cobra.Command{
		Use:   "journal",
		Short: "Show which images ran on this machine",
		Long: `Show what happened to containers and images on this machine, newest last. The node keeps this
journal if you start it with --watch-docker. Only you can read it. Witnesses of your author's log
cosign the journal (dockchain witness --help), so dockchain journal verify detects tampering, even
by root.

--since and --until accept 2026-12-21, "2026-12-21 14:00", 2026-12-21T14:00:00Z, 14:00, yesterday,
seconds since 1970, or an age such as 24h. A date means the start of that day, so --until excludes
it. With -f the command prints new entries until you press Ctrl-C.

With both --since and --until, and without -n, it lists the whole period. Containers that were
already running, and gaps, are named on stderr.`,
		Example: `  dockchain journal
  dockchain journal --image nginx --since 24h
  dockchain journal --container web -n 1000 -o json
  dockchain journal --all --since 2026-03-03 --until 2026-03-04
  dockchain journal -f -o jsonl
  dockchain journal --all -f`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.since != "" && o.until != "" && !o.follow && !cmd.Flags().Changed("number") {
				o.number = wholePeriod
			}
			if err := runJournal(cmd.Context(), g, o); err != nil {
				return fmt.Errorf("reading the journal: %w", err)
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.image, "image", "", "`image`: whole name with or without a tag, digest or id")
	f.StringVar(&o.container, "container", "", "`container`: name, or beginning of the id")
	f.StringVar(&o.since, "since", "", "`time`: earliest entry, such as yesterday or 24h")
	f.StringVar(&o.until, "until", "", "`time`: latest entry; a date excludes that day")
	f.IntVarP(&o.number, "number", "n", o.number, "`number`: maximum entries to show, newest last")
	f.BoolVar(&o.all, "all", false, "include other hosts whose journals are copied here (dockchain run --journal-copy)")
	f.BoolVarP(&o.follow, "follow", "f", false, "keep printing new entries")
	return declare(cmd, onWholeNode, signsNothing, traits{nameFlags: []string{"image"}}).with(
		newJournalVerifyCommand(g),
		newJournalProveCommand(g),
		newJournalShareCommand(g),
	)
}

func (o journalOptions) request(now time.Time) (req api.JournalRequest, err error) {
	req.Image, req.Container = strings.TrimSpace(o.image), strings.TrimSpace(o.container)
	if o.number < 1 {
		return req, fmt.Errorf("-n %d: must be 1 or more", o.number)
	}
	if req.Since, err = parseTime(o.since, now); err != nil {
		return req, fmt.Errorf("--since: %w", err)
	}
	if req.Until, err = parseTime(o.until, now); err != nil {
		return req, fmt.Errorf("--until: %w", err)
	}
	return req, nil
}

func runJournal(ctx context.Context, g *global, o journalOptions) error {
	req, err := o.request(g.ui.now())
	if err != nil {
		return &usageError{err: err, command: "dockchain journal"}
	}
	if o.all {
		return runAllJournals(ctx, g, o, req)
	}
	if o.follow {
		return g.withNode(ctx, func(c *api.Client) error { return followJournal(ctx, g, c, req, o.number) })
	}
	return g.withData(ctx, func(c *api.Client) error {
		tail, err := tailJournal(ctx, c, req, min(o.number, wholePeriod-1)+1) // one more shows that the list is cut
		if err != nil {
			return err
		}
		cut := max(0, len(tail.Entries)-o.number)
		v := journalView(g.ui, tail.Entries[cut:])
		if p := tail.Period; p != nil && len(p.Running)+len(p.Possible) > 0 {
			v.emptyHint = "no events in that period"
		} else if tail.Next > 0 { // the journal has entries
			v.emptyHint = o.noMatchHint()
		}
		err = g.ui.print(v)
		notePeriod(g.ui, "", tail.Period)
		if cut > 0 {
			noteCut(g.ui, o.number)
		}
		return err
	})
}

// noMatchHint explains the filters in o that select less than users expect.
func (o journalOptions) noMatchHint() string {
	text := "no matching entries in the journal"
	if o.image != "" {
		text += "; --image takes the whole name, such as quay.io/org/app"
	}
	if o.until != "" {
		text += "; --until with a date excludes that day"
	}
	return text
}

// tailJournal returns the latest entries of the journal (the node's log of container events) that match req. number is
// how many to return. The other fields are those of the newest page.
func tailJournal(ctx context.Context, c *api.Client, req api.JournalRequest, number int) (api.JournalPage, error) {
	var tail api.JournalPage
	var pages [][]api.JournalEntry
	for ; number > 0; number -= req.Limit {
		req.Limit = min(number, 1000)
		page, err := c.JournalEntries(ctx, req)
		if err == nil && page.Refused != "" {
			err = fmt.Errorf("%w: %s", errNoJournal, page.Refused)
		}
		if err != nil {
			return tail, err
		}
		if pages == nil {
			tail = page
		}
		pages = append(pages, page.Entries)
		if len(page.Entries) < req.Limit || page.Entries[0].Number == 0 {
			break
		}
		req.Before = page.Entries[0].Number
	}
	slices.Reverse(pages)
	tail.Entries = slices.Concat(pages...)
	return tail, nil
}

// longPollTimeout is how long one long-poll request to the node waits for something new, such as a journal entry.
const longPollTimeout = 20 * time.Second

// printMore prints one batch of a streamed list. Only the first batch has a header.
func (u *ui) printMore(v view, first bool) error {
	if v.emptyHint = ""; !first {
		if v.noHeader = true; !u.isTTY() {
			v.header = nil
		}
		if len(v.rows) == 0 {
			return nil
		}
	}
	return u.print(v)
}

func journalView(u *ui, list []api.JournalEntry) view {
	v := view{
		value: list, list: anyList(list), header: []string{"ENTRY", "WHEN", "WHAT", "CONTAINER", "IMAGE", "MORE"},
		reason:    "MORE",
		emptyHint: "no matching entries in the journal; if it is off, dockchain run --watch-docker records what Docker does",
	}
	if list == nil {
		v.value = []api.JournalEntry{}
	}
	for _, e := range list {
		v.names = append(v.names, strconv.FormatUint(e.Number, 10))
		container, image := "", e.Image
		switch {
		case e.Kind == "container", e.Action == "found":
			container = e.Name
			if container == "" {
				container = shorten(e.ID, 12)
			}
		case e.Kind == "image":
			if image = e.Name; image == "" {
				image = shorten(e.ID, 19)
			}
		}
		v.rows = append(v.rows, []string{
			strconv.FormatUint(e.Number, 10), formatTimestamp(e.At), string(e.Kind) + " " + e.Action,
			orDash(container), orDash(image), orDash(entryDetails(e)),
		})
	}
	return v
}

// entryDetails formats a container event's exit code, health and other details, for the table column titled MORE.
func entryDetails(e api.JournalEntry) string {
	var more []string
	add := func(text string, there bool) {
		if there {
			more = append(more, text)
		}
	}
	add(string(e.Class), e.Class != "")
	if e.Exit != nil {
		add("exit "+strconv.Itoa(*e.Exit), true)
	}
	add("privileged", e.Privileged)
	add("ran "+e.Program, e.Program != "")
	add(e.Health, e.Health != "")
	if e.Since != nil {
		add("since "+formatTimestamp(*e.Since), true)
	}
	add(e.Why, e.Why != "")
	return strings.Join(more, ", ")
}
