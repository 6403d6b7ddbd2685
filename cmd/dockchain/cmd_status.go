package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/keyadvice"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

type statusOptions struct {
	watch, all, site, outage bool
	files                    imageFiles
}

func newStatusCommand(g *global) command {
	var o statusOptions
	cmd := &cobra.Command{
		Use:        "status",
		SuggestFor: []string{"info"},
		Short:      "Show the node's status",
		Long: `Show the node's status. A terminal gets the most important five lines, and one for each problem;
--all adds addresses, storage, journal and more, which pipes always get.

--site lists all members of the node's site, with the pulls of today. A missing member stays listed
for an hour after the last contact.

--outage says whether all members could pull the last week's images, or those of --file, while the
registries are down. It exits with 3 if an image is at risk, or if the answer is incomplete.

--watch shows current traffic with peers and running fetches, updated every second until you press
Ctrl-C; with -o jsonl, one line each time.`,
		Example: `  dockchain status
  dockchain status --all
  dockchain status --site
  dockchain status --outage --file compose.yaml
  dockchain status -o json
  dockchain status --watch`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.outage {
				return runForecast(cmd, g, o.files)
			}
			if len(o.files) > 0 {
				return &usageError{command: cmd.CommandPath(), err: errors.New("--file needs --outage")}
			}
			return runStatus(cmd.Context(), g, o)
		},
	}
	cmd.Flags().BoolVar(&o.all, "all", false, "show everything, as in a pipe")
	cmd.Flags().BoolVarP(&o.watch, "watch", "w", false, "show current traffic until you press Ctrl-C")
	cmd.Flags().BoolVar(&o.site, "site", false, "list all members of the site")
	cmd.Flags().BoolVar(&o.outage, "outage", false, "check which images would survive an outage of their registries")
	o.files.addFlag(cmd)
	cmd.MarkFlagsMutuallyExclusive("watch", "outage")
	cmd.MarkFlagsMutuallyExclusive("watch", "site")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:           []nameKind{bareFetched}, // for --file
		acceptsAnyNode: true,
		spinner:        true,
	})
}

func runStatus(ctx context.Context, g *global, o statusOptions) error {
	if o.watch {
		return g.withNode(ctx, func(c *api.Client) error { return watchStatus(ctx, g, c) })
	}
	if o.site {
		return runMembers(ctx, g)
	}
	return g.withData(ctx, func(c *api.Client) error {
		s, err := statusWithProblems(ctx, g.ui, c)
		if err != nil {
			return fmt.Errorf("reading the status: %w", err)
		}
		show := statusView
		if g.ui.isTTY() && !o.all {
			show = statusSummaryView
		}
		v := show(g.ui, s)
		for _, row := range v.rows { // they are the node's own words, and suggest fixes
			row[1] = g.ui.inNetwork(row[1])
		}
		if fix := olderNodeFix(ctx, c); fix != "" {
			v.value = olderStatus{Status: s, Older: true}
			v.rows = append(v.rows, []string{"outdated", errOlderNode.Error() + "; " + g.adaptHint(ctx, fix)})
		}
		if err := g.ui.print(v); err != nil || !g.ui.isTable() {
			return err
		}
		g.noteService()
		for _, next := range nextSteps(g.ui, s) {
			g.ui.note("%s", next)
		}
		return nil
	})
}

// olderStatus is the JSON output of the status command if the node is older than this program.
type olderStatus struct {
	api.Status
	Older bool `json:"older"`
}

// nextSteps returns hints for a node that is not running, has no peers, is still indexing, or knows no images.
func nextSteps(u *ui, s api.Status) []string {
	if s.Addresses.Socket == "" {
		return []string{u.advice("no node is running; to start one: dockchain run")}
	}
	out := noPeersHint(u, s)
	switch {
	case s.Indexing != nil:
		out = append(out, incompleteIndexHint(s.Indexing.Done, s.Indexing.Total))
	case s.Releases == 0 && s.StoredImages == 0:
		out = append(out, noImagesHint)
	}
	return out
}

// incompleteIndexHint says that the search index has only done of total log entries.
func incompleteIndexHint(done, total uint64) string {
	return "the index is not complete yet, so searches find less: " + indexProgress(done, total)
}

// indexProgress formats what percentage of the stored author logs has been added to the search index.
func indexProgress(done, total uint64) string {
	return fmt.Sprintf("%d %% of the ledger read", 100*done/total)
}

// noImagesHint is printed when the node knows no images.
const noImagesHint = "this node knows no images yet; to publish one of yours: " +
	"dockchain publish IMAGE --as me/NAME:TAG; to get one by its magnet link: dockchain fetch 'LINK'"

func statusView(u *ui, s api.Status) view {
	v := view{value: s, names: []string{s.Peer}}
	add := func(name, value string) {
		if value != "" {
			v.rows = append(v.rows, []string{name, value})
		}
	}
	running := "no"
	if s.Addresses.Socket != "" {
		if running = "yes"; u.now().Sub(s.Started) >= time.Minute {
			running = "for " + u.age(s.Started)
		}
	}
	add("running", running)
	add("version", s.Version)
	add("network", s.Network)
	add("access", accessText(s))
	add("other networks", strings.Join(s.FurtherNetworks, ", "))
	add("peer", s.Peer)
	add("author", s.Author)
	addAuthorProblems(add, s)
	add("home", s.Home)
	add("registry", s.Addresses.Registry)
	addGuests(add, s)
	add("mirror", s.Addresses.Mirror)
	add("api", s.Addresses.API)
	add("metrics", s.Addresses.Metrics)
	if u.isTTY() { // on a terminal, "dockchain run" omits these addresses
		add("socket", s.Addresses.Socket)
		add("group socket", s.Addresses.GroupSocket)
		add("events", s.Addresses.Events)
	}
	add("bittorrent", s.Addresses.BitTorrent)
	for _, a := range s.Addresses.Peer {
		add("address", a)
	}
	add("peers", strconv.Itoa(s.Peers))
	add("joined by", doctor.Way(s.Joined))
	addSite(add, s.Site, u.isTableOnTerminal())
	addUnreachable(add, u, s)
	addProblems(add, s)
	for _, l := range s.RateLimits {
		add("rate limit", rateLimitText(l))
	}
	add("ledger", fmt.Sprintf("%s of %s", plural(int(s.Entries), "record"), plural(s.Authors, "author")))
	catalogue := plural(s.Releases, "image")
	if s.Indexing != nil {
		catalogue += ", " + indexProgress(s.Indexing.Done, s.Indexing.Total)
	}
	add("catalogue", catalogue)
	add("held", fmt.Sprintf("%s in %s, %s", plural(s.StoredImages, "image"), plural(s.Blobs, "file"), units.Bytes(s.Bytes)))
	addRevoked(add, s)
	addOnlyHere(add, s)
	addTimestamps(add, s, u.now(), true)
	add("news", newsStatusLine(s.News))
	add("talk", talkStatusLine(s.Talk))
	addStorage(add, u, s.Storage)
	addJournalEndpoints(add, u, s)
	addJournalCopies(add, u, s)
	if t := s.Today; t != nil {
		add("today", todaySummary(u, t))
	}
	if l := s.Limits; l != nil {
		add("of others", fmt.Sprintf("%s of %.0f, %s of %s", plural(int(l.Authors), "author"), l.Limits["total_authors"],
			units.Bytes(l.Bytes), units.Bytes(int64(l.Limits["total_bytes"]))))
		if l.Budget > 0 {
			add("strangers", fmt.Sprintf("logs use %s of %s", units.Bytes(l.BudgetUsed), units.Bytes(l.Budget)))
		}
		add("left out", leftOutSummary(l))
		add("over quota", refusalsSummary(l))
	}
	if s.Saved > 0 {
		add("saved", units.Bytes(s.Saved)+" on the wire, by compressing")
	}
	if s.Found > 0 {
		add("found", units.Bytes(s.Found)+" of new layers reused from layers on this disk")
	}
	for _, t := range s.Transfers {
		add("fetching", fmt.Sprintf("%s  %s of %s, %s/s, %s", shorten(t.Target, 60), units.Bytes(t.Done), units.Bytes(t.Total),
			units.Bytes(int64(t.Rate)), plural(t.Peers, "peer")))
	}
	return v
}

// addSite adds the status row for the node's site or, without one, for its neighbours.
func addSite(add func(name, value string), s *api.SiteStatus, onTerminal bool) {
	switch {
	case s == nil:
	case !onTerminal: // scripts look for this row
		add("site", siteSummary(s))
	case s.Off:
		add("neighbours", "off")
	case s.Name == "":
		add("neighbours", strconv.Itoa(s.Neighbours))
	default:
		add("site", siteSummary(s))
	}
}

// siteSummary returns the name of the site, and the numbers of connected members and neighbours.
func siteSummary(s *api.SiteStatus) string {
	switch {
	case s.Off:
		return "off"
	case s.Name == "":
		return "the local network, " + plural(s.Neighbours, "neighbour")
	}
	text := fmt.Sprintf("%s, %s, %s", s.Name, plural(s.Members, "member"), plural(s.Neighbours, "neighbour"))
	if n := len(s.Differ); n > 0 {
		text += fmt.Sprintf("; %s another secret: dockchain doctor", map[bool]string{true: "one has", false: fmt.Sprintf("%d have", n)}[n == 1])
	}
	return text
}

// addAuthorProblems adds status rows for problems with signing: a pending restore, a frozen log, replaced keys or a
// cloned node.
func addAuthorProblems(add func(name, value string), s api.Status) {
	advice := keyadvice.For(s.UsesCIKey)
	if s.Restored != "" && !s.Replaced {
		add("restored", "this node does not sign yet: "+s.Restored+"; "+diagnosis.RestoredFix)
	}
	switch {
	case slices.ContainsFunc(s.Copies, func(c api.Copy) bool { return c.Decided }):
	case s.Thaws:
		add("frozen", s.Frozen+" of your log were signed; "+advice.Frozen)
	case s.Frozen != "":
		add("frozen", s.Frozen+"; dockchain doctor shows more")
	}
	if s.Replaced && !slices.ContainsFunc(s.Copies, func(c api.Copy) bool { return c.Decided }) {
		add("replaced", "another node changed the keys of your author, so this node can no longer sign; "+advice.Replaced)
	}
	for _, c := range s.Copies {
		switch {
		case c.Decided:
			add("copy", "your author continues at "+c.Addr+", not here; "+advice.Replaced)
		case c.Signs:
			add("copy", "another node signs with your keys, at "+c.Addr+"; "+advice.Copied)
		case c.Peer != "":
			add("copy", "a node with a backup of your keys runs at "+c.Addr+", but does not sign yet; "+advice.Backup)
		default:
			add("copy", "another node has this node's peer id, at "+c.Addr+"; dockchain doctor shows more")
		}
	}
}

// leftOutSummary says which logs the node lacks, or returns "" if it keeps them all.
func leftOutSummary(l *api.LimitStatus) string {
	if l == nil || !l.Partial {
		return ""
	}
	limit := "--limit-total"
	if l.Budget > 0 {
		limit = units.Bytes(l.Budget)
	}
	return "strangers' logs beyond " + limit + "; they are fetched on demand"
}

// refusalsSummary formats, for the status command, how often each quota made the node reject data from peers, and how
// many authors' logs the node dropped.
func refusalsSummary(l *api.LimitStatus) string {
	var out []string
	for _, limit := range slices.Sorted(maps.Keys(l.Refused)) {
		if n := l.Refused[limit]; n > 0 {
			out = append(out, fmt.Sprintf("%d by %s", n, limit))
		}
	}
	if l.GivenUp > 0 {
		out = append(out, fmt.Sprintf("%s given up", plural(int(l.GivenUp), "log")))
	}
	return strings.Join(out, ", ")
}
