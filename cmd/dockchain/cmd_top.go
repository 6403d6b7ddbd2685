package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

func newTopCommand(g *global) command {
	var req api.TopRequest
	cmd := &cobra.Command{
		Use:   "top [IMAGE]",
		Short: "Show which images run well here, and which crash",
		Long: `Show which images run well on this machine. For each image, the list has the number of days it ran
within the last 400 days, the number of bad days, and how its containers ended. A day is bad if a
container failed, crashed, ran out of memory or did not start. Containers that somebody stopped
count neither way. --worst lists the images with the most bad days first.

The numbers come from the journal, which the node keeps if you start it with --watch-docker. IMAGE
is a part of a name, or a digest.`,
		Example: `  dockchain top
  dockchain top --worst
  dockchain top nginx -o json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if req.Limit < 0 {
				return &usageError{err: fmt.Errorf("--limit %d: must be 0 or more", req.Limit), command: "dockchain top"}
			}
			if len(args) > 0 {
				req.Image = typed.Word(args[0])
			}
			return runTop(cmd.Context(), g, req)
		},
	}
	cmd.Flags().BoolVar(&req.Worst, "worst", false, "start with the images that had the most bad days")
	cmd.Flags().IntVar(&req.Limit, "limit", 20, "`number`: maximum images to list; 0 for all")
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{shortAuthor}, spinner: true})
}

func runTop(ctx context.Context, g *global, req api.TopRequest) error {
	return g.withNode(ctx, func(c *api.Client) error {
		top, err := c.Top(ctx, req)
		if err != nil {
			return fmt.Errorf("reading how images ran: %w", err)
		}
		return g.ui.print(topView(top, req))
	})
}

func topView(top api.TopImages, req api.TopRequest) view {
	v := view{value: top, list: anyList(top.Images), header: []string{"IMAGE", "RELEASE", "DAYS", "BAD", "RUNNING", "LAST", "ENDS"}}
	v.emptyHint = "no images have run yet, as far as this node knows; to record them: dockchain run --watch-docker"
	if req.Worst || req.Image != "" {
		v.emptyHint = "the journal has no such images"
	}
	for _, i := range top.Images {
		name := cmp.Or(i.Name, i.Digest, i.Config)
		v.names = append(v.names, name)
		v.rows = append(v.rows, []string{
			name, cmp.Or(i.Release, shortDigest(cmp.Or(i.Digest, i.Config))), strconv.Itoa(i.Clean + i.Bad), strconv.Itoa(i.Bad),
			strconv.Itoa(i.Running), i.Last.Format(time.DateOnly), exitSummary(i.Ends),
		})
	}
	if more := top.Total - len(top.Images); more > 0 {
		v.lines = append(v.lines, fmt.Sprintf("%d more; to list all: --limit 0", more))
	}
	return v
}

// runStatsLine summarizes on how many days an image ran on this machine, and how its containers exited.
func runStatsLine(i api.RanImage) string {
	line := "ran here on " + plural(i.Clean+i.Bad, "day")
	if i.Bad > 0 {
		line += fmt.Sprintf(", %d of them bad", i.Bad)
	}
	if ends := exitSummary(i.Ends); ends != "" {
		line += ": " + ends
	}
	return line
}

// shortDigest truncates a digest to "sha256:" and 12 hex digits.
func shortDigest(d string) string { return d[:min(len(d), len("sha256:")+12)] }

// exitSummary formats the counts of container exit reasons, most frequent first.
func exitSummary[C ~string](ends map[C]int) string {
	var out []string
	for _, end := range slices.SortedFunc(maps.Keys(ends), func(a, b C) int { return cmp.Or(cmp.Compare(ends[b], ends[a]), cmp.Compare(a, b)) }) {
		out = append(out, fmt.Sprintf("%d %s", ends[end], end))
	}
	return strings.Join(out, ", ")
}
