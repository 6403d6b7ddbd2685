package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

type journalShareOptions struct {
	dryRun, end bool
}

func newJournalShareCommand(g *global) command {
	var o journalShareOptions
	cmd := &cobra.Command{
		Use:   "share",
		Short: "Publish how images ran here, every four weeks",
		Long: `Publish how images ran on this machine, every four weeks. This helps people who trust you
(dockchain trust) to find reliable images. Everybody can see which images you run, for good.

For up to 50 images that somebody released or shares in this network, your author signs the
image's name and the approximate number of days on which it ran and on which it failed. Names of
hosts and containers, your own images, and images that are not public in this network are left
out. --dry-run prints exactly what would become public, and signs nothing.

This is off by default. The command asks first. Publishing continues until you use --end, and
published entries remain.`,
		Example: `  dockchain journal share --dry-run
  dockchain journal share --yes
  dockchain journal share --end`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runJournalShare(cmd.Context(), g, o)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.dryRun, "dry-run", false, "only print what would become public")
	f.BoolVar(&o.end, "end", false, "stop publishing")
	f.Bool("yes", false, "skip the question")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "end", "yes")
	return declare(cmd, onWholeNode, signsLater, traits{})
}

func runJournalShare(ctx context.Context, g *global, o journalShareOptions) error {
	return g.withData(ctx, func(c *api.Client) error {
		r, err := c.Reports(ctx)
		if err != nil {
			return fmt.Errorf("reading which images ran here: %w", err)
		}
		switch {
		case o.dryRun:
			return g.ui.print(reportsView(r))
		case !o.end:
			if err := confirmReports(ctx, g, c, r); err != nil {
				return err
			}
		}
		if r, err = c.ShareReports(ctx, api.ReportsRequest{On: !o.end}); err != nil {
			return fmt.Errorf("changing what is published: %w", err)
		}
		if o.end {
			g.ui.note("stopped publishing which images you run; what your log already has remains public")
			return nil
		}
		g.ui.note("the next report is due on %s", r.Next.Format(time.DateOnly))
		return g.ui.print(reportsView(r))
	})
}

// confirmReports tells the user who will be able to read the image usage reports that "journal share" publishes, and
// asks for confirmation before they are enabled.
func confirmReports(ctx context.Context, g *global, c *api.Client, r api.Reports) error {
	a, err := g.announceAudience(ctx, c)
	if err != nil || g.yes || r.On {
		return err
	}
	who := "Everybody"
	if a.private {
		who = a.subject()
	}
	printReportsNotice(g.ui, r, who)
	return confirmShare("Publish this?", "dockchain journal share")
}

// printReportsNotice warns the user that "journal share" will publish reports on the images that ran here. The who
// argument describes the people who can read them.
func printReportsNotice(u *ui, r api.Reports, who string) {
	if len(r.Reports) == 0 {
		u.note("Every four weeks, %s will see which images you ran. You cannot undo this.", strings.ToLower(who))
		u.note("Nothing becomes public today.")
		return
	}
	u.note("%s will see which images you ran, and you cannot undo this:", who)
	for _, one := range r.Reports {
		u.note("  %s, on about %s", reportedName(one), plural(one.Days, "day"))
	}
	u.note("Every four weeks, the images of that time follow. To see all details: dockchain journal share --dry-run")
}

// reportsView lists the usage reports that "journal share" publishes.
func reportsView(r api.Reports) view {
	v := view{
		value:  r,
		header: []string{"IMAGE", "DIGEST", "RELEASE", "FOUR WEEKS FROM", "DAYS", "BAD"},
		emptyHint: "nothing to publish: in the last full four weeks, " +
			"you ran no image that somebody else released or shares in this network",
	}
	for _, one := range r.Reports {
		name, release := reportedName(one), "-"
		if one.Author != "" {
			release = "entry " + strconv.FormatUint(one.Release, 10)
		}
		v.names = append(v.names, name)
		v.rows = append(v.rows, []string{name, one.Digest, release, one.From.Format(time.DateOnly), strconv.Itoa(one.Days), strconv.Itoa(one.Bad)})
	}
	return v
}

// reportedName returns the name of the repository that the usage report r is about: AUTHOR-ID/REPO, or HOST/REPO for
// an image from an external registry.
func reportedName(r api.RanReport) string {
	if r.Author == "" {
		return r.Repo
	}
	return r.Author + "/" + r.Repo
}
