package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

type statsOptions struct {
	req  api.StatsRequest
	drec bool
}

func newStatsCommand(g *global) command {
	var o statsOptions
	cmd := &cobra.Command{
		Use:   "stats [REPO]",
		Short: "Show pushes, pulls and stars of repositories",
		Long: `Show pushes, pulls and stars of repositories: those of this node's registry, and those of
registries that notify this node (dockchain run --events). REPO shows one repository by day, tag
and user. If registries have equal repository names, the first keeps the name, and the others are
listed as REGISTRY/REPO.

A push counts once for each tag. A pull counts once for each image that a client got, however many
requests that took. Checking for a newer image (HEAD) does not count.

--drec prints JSON with the field names of the docker registry event collector: repositoryname
firstpushed lastpushed firstpulled lastpulled numpulls numpushs numstars actors.`,
		Example: `  dockchain stats
  dockchain stats --sort last_push --limit 10
  dockchain stats me/app
  dockchain stats --drec > stats.json
  dockchain stats registries
  dockchain stats star me/app`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runStats(cmd.Context(), g, o, args) },
	}
	f := cmd.Flags()
	f.StringVar(&o.req.Sort, "sort", "pulls", "`column`: pulls, pushes, stars, name, last_pull or last_push")
	f.StringVar(&o.req.Order, "order", "", "`asc|desc`: direction (default: asc for names, else desc)")
	f.IntVar(&o.req.Limit, "limit", 50, "`number`: maximum repositories to list; 0 for all")
	f.StringVar(&o.req.Last, "after", "", "`repository`: start the list after this repository")
	f.StringVar(&o.req.Query, "match", "", "`text`: list only names that contain this text")
	f.BoolVar(&o.drec, "drec", false, "print JSON with the field names of DREC (docker registry event collector)")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{args: []nameKind{shortAuthor}, spinner: true}).with(
		newStatsRegistriesCommand(g),
		newStarCommand(g, true),
		newStarCommand(g, false),
	)
}

func newStarCommand(g *global, on bool) command {
	cmd := &cobra.Command{
		Use:     "star REPO",
		Short:   "Star a repository",
		Long:    "Star a repository. Only you see your stars, on this node. To tell others that an image is good, use dockchain endorse.",
		Example: "  dockchain stats star me/app",
		Args:    cobra.ExactArgs(1),
	}
	if !on {
		cmd.Long = ""
		cmd.Use, cmd.Short, cmd.Example = "unstar REPO", "Remove your star from a repository", "  dockchain stats unstar me/app"
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return g.withData(cmd.Context(), func(c *api.Client) error { return c.Star(cmd.Context(), args[0], on) })
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{args: []nameKind{shortAuthor}, spinner: true})
}

func runStats(ctx context.Context, g *global, o statsOptions, args []string) error {
	if o.req.Limit < 0 {
		return &usageError{err: fmt.Errorf("--limit %d: must be 0 or more", o.req.Limit), command: "dockchain stats"}
	}
	if o.drec && g.ui.isTable() {
		g.ui.format = formatJSON
	}
	return g.withData(ctx, func(c *api.Client) error {
		if len(args) == 1 {
			d, err := c.Repository(ctx, args[0])
			if err != nil {
				return fmt.Errorf("reading the statistics: %w", err)
			}
			if o.drec {
				return g.ui.print(view{value: api.AsDREC(d.RepositoryStats), names: []string{d.Name}})
			}
			return g.ui.print(repositoryView(d))
		}
		list, err := allStats(ctx, c, o)
		if err != nil {
			return fmt.Errorf("reading the statistics: %w", err)
		}
		return g.ui.print(statsView(list, o.drec))
	})
}

// allStats pages through the repository statistics until it has o.req.Limit entries, or all if the limit is 0.
func allStats(ctx context.Context, c *api.Client, o statsOptions) ([]api.RepositoryStats, error) {
	list := []api.RepositoryStats{}
	req := o.req
	req.Actors = o.drec
	for {
		req.Limit = 1000
		if o.req.Limit > 0 {
			req.Limit = min(o.req.Limit-len(list), 1000)
		}
		page, err := c.Repositories(ctx, req)
		if err != nil {
			return nil, err
		}
		list = append(list, page.Repositories...)
		if page.Next == "" || (o.req.Limit > 0 && len(list) >= o.req.Limit) {
			return list, nil
		}
		req.Last = page.Next
	}
}

func statsView(list []api.RepositoryStats, drec bool) view {
	v := view{
		value:     list,
		list:      anyList(list),
		header:    []string{"REPOSITORY", "PULLS", "PUSHES", "STARS", "LAST PULL", "LAST PUSH", "ACTORS"},
		emptyHint: "no pulls, pushes or stars yet",
	}
	if drec {
		old := make([]api.DRECStats, len(list))
		for i, r := range list {
			old[i] = api.AsDREC(r)
		}
		v.value, v.list = old, anyList(old)
	}
	for _, r := range list {
		v.names = append(v.names, r.Name)
		v.rows = append(v.rows, []string{
			r.Name, formatCount(r.Pulls), formatCount(r.Pushes), formatCount(r.Stars), formatTimestamp(r.LastPull),
			formatTimestamp(r.LastPush), strconv.Itoa(r.Actors),
		})
	}
	return v
}

func repositoryView(d api.RepositoryDetail) view {
	v := view{value: d, names: []string{d.Name}, shortIDs: true}
	row := func(cells ...string) { v.rows = append(v.rows, cells) }
	row("repository", d.Name)
	row("pulls", formatCount(d.Pulls), formatTimestamp(d.FirstPull)+" to "+formatTimestamp(d.LastPull))
	row("pushes", formatCount(d.Pushes), formatTimestamp(d.FirstPush)+" to "+formatTimestamp(d.LastPush))
	row("stars", formatCount(d.Stars))
	row("deletes", formatCount(d.Deletes))
	row("bytes", units.Bytes(d.BytesPulled)+" pulled", units.Bytes(d.BytesPushed)+" pushed")
	if !d.Deleted.IsZero() {
		row("deleted", formatTimestamp(d.Deleted))
	}
	for _, t := range d.ByTag {
		gone := ""
		if !t.Deleted.IsZero() {
			gone = "deleted " + formatTimestamp(t.Deleted)
		}
		row("tag", t.Tag, formatPullsPushes(t.Pulls, t.Pushes), gone)
	}
	for _, a := range d.ByActor {
		row("actor", a.Name, formatPullsPushes(a.Pulls, a.Pushes), formatTimestamp(a.Last))
	}
	for _, h := range d.History {
		row("day", h.Day, formatPullsPushes(h.Pulls, h.Pushes), "")
	}
	if d.Registry != "" {
		row("registry", d.Registry)
	}
	return v
}

func formatPullsPushes(pulls, pushes int64) string {
	return strings.Join([]string{plural(int(pulls), "pull"), pluralES(int(pushes), "push")}, ", ")
}

func pluralES(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + one + "es"
}

func formatCount(n int64) string { return strconv.FormatInt(n, 10) }

func formatTimestamp(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format(time.RFC3339)
}
