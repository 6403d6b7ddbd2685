package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

type searchOptions struct {
	platform string
	author   string
	limit    int
	offset   int
	allTags  bool
	group    bool
	remote   bool
	cached   bool
	// remoteSet and cachedSet are true if their flags were given, with either value.
	remoteSet, cachedSet bool
}

func newSearchCommand(g *global) command {
	var o searchOptions
	cmd := &cobra.Command{
		Use:        "search [WORD...]",
		SuggestFor: []string{"find"},
		Short:      "Search for images",
		Long: `Search for images. Images that this node has cached from registries come first, then exact names,
images of people you trust, and images with a good standing (dockchain standing).

A terminal shows one row for each repository, with the tag latest or else its highest version.
There, NAME:17 finds 17.6 if the repository has no tag 17. A node that keeps only part of the
network also asks up to three index nodes, and adds up to --limit verified results.
Those nodes see your query. To never ask them, set remote_search = false for the node.

Pipes, -o name and JSON list every published or shared tag that this node knows. To change that,
add --cached, --group or --remote. With --remote, an incomplete search prints what it found and
exits with 3.

An image of another registry is listed once, under its name there, however many people share it.
dockchain show lists what they say about it.

A query can contain author:NAME, platform:OS/ARCH, label:KEY=VALUE and repo:tag besides words.
Without a query, the images that this node knows are listed. To fetch an image, use its name, or
its magnet link from -o json.`,
		Example: `  dockchain search debian
  dockchain search author:alice repo:debian --all-tags
  dockchain search web server --platform linux/arm64
  dockchain search label:team=blue --remote --group -o json
  dockchain search nginx -o name | head -1 | xargs dockchain fetch`,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.remoteSet, o.cachedSet = cmd.Flags().Changed("remote"), cmd.Flags().Changed("cached")
			return runSearch(cmd.Context(), g, o, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.platform, "platform", "", "`os/arch[/variant]`: platform of the images")
	f.StringVar(&o.author, "author", "", "`author`: me, a short name or an id")
	f.IntVar(&o.limit, "limit", 25, "`number`: maximum rows to list, up to 100")
	f.IntVar(&o.offset, "offset", 0, "`number`: rows to skip")
	f.BoolVar(&o.allTags, "all-tags", false, "list every tag (default in scripts)")
	f.BoolVar(&o.group, "group", false, "list one row for each repository (default on a terminal)")
	f.BoolVar(&o.remote, "remote", false, "also ask index nodes and members, which see the query (default on a terminal)")
	f.BoolVar(&o.cached, "cached", false, "also list cached images (default on a terminal)")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:      []nameKind{shortAuthor},
		nameFlags: []string{"author"},
		complete:  offerHubImages,
		ids:       idLookup{flags: []string{"author"}},
		spinner:   true,
	})
}

func runSearch(ctx context.Context, g *global, o searchOptions, words []string) error {
	if o.limit < 1 || o.limit > 100 || o.offset < 0 {
		return &usageError{err: fmt.Errorf("--limit must be from 1 to 100, and --offset 0 or more"), command: "dockchain search"}
	}
	if o.allTags && o.group {
		return &usageError{err: errors.New("use either --all-tags or --group"), command: "dockchain search"}
	}
	req := o.request(words, g.ui.isTableOnTerminal())
	req.Site = req.Cached && req.Remote
	return g.withData(ctx, func(c *api.Client) error {
		page, err := printSearch(ctx, g.ui, c, req, o.remote)
		if err != nil {
			return fmt.Errorf("searching: %w", err)
		}
		if len(page.Results) == 0 {
			err = noResultsHint(ctx, g, c, req, page)
		} else {
			noteMoreResults(g.ui, req, page)
			err = g.noteNoPeers(ctx, c)
		}
		if err != nil {
			return err
		}
		return reportCoverage(g.ui, page.Remote, o.remote)
	})
}

// request returns the API request for a search. Only a table on a terminal groups, lists cached images and asks
// index nodes by default.
func (o searchOptions) request(words []string, onTerminal bool) api.SearchRequest {
	req := api.SearchRequest{
		Query:    strings.Join(words, " "),
		Platform: o.platform,
		Author:   o.author,
		Limit:    o.limit,
		Offset:   o.offset,
		Group:    o.group || (onTerminal && !o.allTags),
		Line:     onTerminal && o.allTags,
		Remote:   o.remote,
		Cached:   o.cached || (onTerminal && !o.cachedSet),
	}
	if !o.remoteSet {
		req.Remote = onTerminal && strings.TrimSpace(req.Query+req.Author) != ""
	}
	return req
}

// noteMoreResults says how to list the tags and rows that page leaves out.
func noteMoreResults(u *ui, req api.SearchRequest, page api.SearchPage) {
	hidesTags := slices.ContainsFunc(page.Results, func(f api.Found) bool { return f.OtherTags > 0 })
	if hidesTags && u.isTableOnTerminal() {
		u.note("for the other tags: --all-tags")
	}
	if shown := req.Offset + len(page.Results); shown < page.Total {
		u.note("%d of %d; for more: --offset %d", len(page.Results), page.Total, shown)
	} else if page.Remote != nil && page.Remote.More {
		u.note("index nodes have more matches; add words to narrow the search")
	}
	if lag := page.Indexing; lag != nil {
		u.note("%s", incompleteIndexHint(lag.Done, lag.Total))
	}
}

// noResultsHint explains an empty search result. It prints the number of known images, similar names, and how to find
// more peers.
func noResultsHint(ctx context.Context, g *global, c *api.Client, req api.SearchRequest, page api.SearchPage) error {
	if page.Total > 0 {
		g.ui.note("%s found, but --offset %d skips all of them", countPhrase(page.Total, "image"), req.Offset)
		return nil
	}
	s, err := c.BriefStatus(ctx)
	if err != nil {
		return fmt.Errorf("searching: %w", err)
	}
	g.ui.note("%s", noMatchMessage(req, s, page.CatchingUp))
	if !req.Cached {
		withCached := req
		withCached.Cached, withCached.Remote, withCached.Limit = true, false, 1
		if _, n, err := c.Search(ctx, withCached); err == nil && n > 0 {
			g.ui.note("%s left out; add --cached", countPhrase(n, "cached image"))
		}
	}
	alike := map[string]bool{}
	for _, words := range append([]string{req.Query}, wordPrefixes(req.Query)...) {
		// Suggestions ignore --author and --platform, and never ask index nodes.
		found, _, err := c.Search(ctx, api.SearchRequest{Query: words, Limit: 3, Group: req.Group, Cached: req.Cached})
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

// noMatchMessage says what a search without results looked for, and where.
func noMatchMessage(req api.SearchRequest, s api.Status, isCatchingUp bool) string {
	if isCatchingUp {
		return fmt.Sprintf("no results yet: this node is still catching up with the network %s; search again in a moment", s.Network)
	}
	terms := strings.Fields(req.Query)
	if req.Author != "" {
		terms = append(terms, "author:"+req.Author)
	}
	if req.Platform != "" {
		terms = append(terms, "platform:"+req.Platform)
	}
	known := "no published image is known here"
	if s.Releases > 0 {
		known = countPhrase(s.Releases, "image") + " known here: to list them, use dockchain search"
	}
	if len(terms) == 0 {
		return fmt.Sprintf("nothing to list in the network %s", s.Network)
	}
	return fmt.Sprintf("nothing matches %q in the network %s; %s", strings.Join(terms, " "), s.Network, known)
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
