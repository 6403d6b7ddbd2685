package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

type searchOptions struct {
	platform string
	author   string
	limit    int
	offset   int
}

func newSearchCommand(g *global) *cobra.Command {
	var o searchOptions
	cmd := &cobra.Command{
		Use:   "search [WORD...]",
		Short: "Search for images",
		Long: `Search for images that this node has heard of. Exact names come first, then images of people you
trust, then images with a good standing (dockchain standing).

An image of another registry is listed once, under its name there, however many people share it.
dockchain show lists what they say about it.

A query can contain author:NAME, platform:OS/ARCH, label:KEY=VALUE and repo:tag besides words.
Without a query, all images are listed. To fetch an image, use its name, or its magnet link from
-o json.`,
		Example: `  dockchain search debian
  dockchain search web server --platform linux/arm64
  dockchain search author:alice label:team=blue -o json
  dockchain search nginx -o name | head -1 | xargs dockchain fetch`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runSearch(cmd.Context(), g, o, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.platform, "platform", "", "`os/arch[/variant]`: platform of the images")
	f.StringVar(&o.author, "author", "", "`author`: me, a short name or an id")
	f.IntVar(&o.limit, "limit", 25, "`number`: maximum images to list, up to 100")
	f.IntVar(&o.offset, "offset", 0, "`number`: images to skip")
	return cmd
}

func runSearch(ctx context.Context, g *global, o searchOptions, words []string) error {
	if o.limit < 1 || o.limit > 100 || o.offset < 0 {
		return &usageError{err: fmt.Errorf("--limit must be from 1 to 100, and --offset 0 or more"), command: "dockchain search"}
	}
	req := api.SearchRequest{
		Query: strings.Join(words, " "), Platform: o.platform, Author: o.author, Limit: o.limit, Offset: o.offset,
	}
	return g.withData(ctx, func(c *api.Client) error {
		found, total, err := c.Search(ctx, req)
		if err != nil {
			return fmt.Errorf("searching: %w", err)
		}
		if err := g.ui.print(searchView(g.ui, found)); err != nil {
			return err
		}
		if len(found) == 0 {
			return noResultsHint(ctx, g, c, req, total)
		}
		if shown := o.offset + len(found); shown < total {
			g.ui.note("%d of %d; for more: --offset %d", len(found), total, shown)
		}
		return g.noteNoPeers(ctx, c)
	})
}

// noResultsHint explains an empty search result. It prints the number of known images, similar names, and how to find
// more peers. total is the number of matches before --offset was applied.
func noResultsHint(ctx context.Context, g *global, c *api.Client, req api.SearchRequest, total int) error {
	if total > 0 {
		g.ui.note("%s found, but --offset %d skips all of them", countPhrase(total, "image"), req.Offset)
		return nil
	}
	s, err := c.Status(ctx)
	if err != nil {
		return fmt.Errorf("searching: %w", err)
	}
	if s.Releases > 0 {
		g.ui.note("nothing matches; %s known here: to list them, use dockchain search", countPhrase(s.Releases, "image"))
	}
	alike := map[string]bool{}
	for _, words := range append([]string{req.Query}, wordPrefixes(req.Query)...) {
		found, _, err := c.Search(ctx, api.SearchRequest{Query: words, Limit: 3}) // without --author and --platform
		if err != nil {
			return fmt.Errorf("searching: %w", err)
		}
		for _, f := range found {
			alike[f.Ref] = true
		}
	}
	if names := slices.Sorted(maps.Keys(alike)); len(names) > 0 {
		g.ui.note("similar names: %s", strings.Join(names[:min(len(names), 5)], ", "))
	}
	for _, next := range nextSteps(g.ui, s) {
		g.ui.note("%s", next)
	}
	return nil
}

// wordPrefixes returns the first half of each query word longer than three letters, to find matches despite a typo
// near the end.
func wordPrefixes(query string) []string {
	var out []string
	for _, word := range strings.Fields(query) {
		if r := []rune(word); len(r) > 3 && !strings.Contains(word, ":") {
			out = append(out, string(r[:(len(r)+1)/2]))
		}
	}
	return out
}

// countPhrase returns a count with its noun and verb, such as "1 image is" or "2 images are". The one argument is the
// singular noun.
func countPhrase(n int, one string) string {
	if n == 1 {
		return plural(n, one) + " is"
	}
	return plural(n, one) + " are"
}

func searchView(u *ui, found []api.Found) view {
	v := view{
		value: found, list: anyList(found), tty: searchTTYLines(u, found),
		header: []string{"IMAGE", "DIGEST", "SIZE", "PLATFORMS", "AGE", "HERE", "DESCRIPTION"},
	}
	for _, f := range found {
		v.names = append(v.names, f.Ref)
		text := f.Description
		if text == "" {
			text = f.Title
		}
		if f.Unwitnessed != "" {
			text = "[seen by " + f.Unwitnessed + "] " + text
		}
		text = shorten(oneLine(text), 60)
		if alike := lookalikeWarnings(f.Names); alike != "" {
			text = "[" + alike + "] " + text
		}
		if f.Talk > 0 {
			text = "[" + plural(f.Talk, "thread") + "] " + text
		}
		age := u.age(f.Created)
		if f.Shared != nil { // never show text chosen by untrusted sharers
			text, age = f.Shared.Summary(u.now()), u.ageInDays(f.Created)
		}
		v.rows = append(v.rows, []string{
			f.Ref, shortItem(f.Digest), units.Bytes(f.Size), shorten(orDash(strings.Join(f.Platforms, ",")), 30),
			age, yesNo(f.Local), text,
		})
	}
	if slices.ContainsFunc(found, func(f api.Found) bool { return f.Standing != nil }) {
		v.header = slices.Insert(v.header, 1, "STANDING")
		for i, f := range found {
			v.rows[i] = slices.Insert(v.rows[i], 1, f.Standing.String())
		}
	}
	return v
}

// searchTTYLines formats search results for a terminal: each image's name, with its signers and details below.
func searchTTYLines(u *ui, found []api.Found) []ttyLine {
	lines, width := []ttyLine{}, tableWidth(u.out)
	for _, f := range found {
		lines = append(lines, ttyLine{toneBold, shortIDs(f.Ref), ""})
		by, t := signedOrSharedBy(f)
		rest := searchResultDetails(f)
		by = truncateWidth("  "+sanitize(by), width-displayWidth(rest))
		text := cmp.Or(oneLine(f.Description), oneLine(f.Title))
		if f.Shared != nil { // never show text chosen by untrusted sharers
			text = ""
		}
		if room := width - displayWidth(by+rest) - columnGap; text != "" && room >= minLastColumnWidth {
			rest += "  " + truncateWidth(sanitize(text), room)
		}
		lines = append(lines, ttyLine{t, by, rest})
		if text := cmp.Or(shareWarnings(f.Shared), lookalikeWarnings(f.Names)); text != "" {
			lines = append(lines, ttyLine{toneWarn, truncateWidth("  "+sanitize(text), width), ""})
		}
	}
	return lines
}

// searchResultDetails formats a search result's size, local availability, witnesses, number of discussion threads and
// reputation score.
func searchResultDetails(f api.Found) string {
	text := "  " + units.Bytes(f.Size)
	switch {
	case f.Local:
		text += "  here"
	case len(f.LocalPlatforms) > 0:
		text += "  partly here"
	}
	if f.Unwitnessed != "" {
		text += "  seen by " + f.Unwitnessed
	}
	if f.Talk > 0 {
		text += "  " + plural(f.Talk, "thread")
	}
	if f.Standing != nil {
		text += fmt.Sprintf("  standing %d", f.Standing.Score)
	}
	return sanitize(text)
}

// ageInDays formats the age of a date-only timestamp as "today" or "N days".
func (u *ui) ageInDays(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	const day = 24 * time.Hour
	days := u.now().UTC().Truncate(day).Sub(t.UTC().Truncate(day)) / day
	if days <= 0 {
		return "today"
	}
	return plural(int(days), "day")
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
