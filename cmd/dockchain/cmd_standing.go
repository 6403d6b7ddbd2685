package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

func newStandingCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "standing [AUTHOR|HOST/REPO]",
		Short: "Show how people you trust rate an author's images",
		Long: `Show how images are rated by the people whose opinions count for you, and list these people. AUTHOR
lists the images of an author, and HOST/REPO those of another registry.

A standing is a number from 0 to 100. It is based on how an image ran on your own machines, on
those of people you trust (dockchain trust), and on those of authors that they recommend
(dockchain judgement). Nobody else counts. One person with a clean month gives 50, two give 67,
and four give 80. A bad day weighs three times as much as a clean one.

If several images match a search equally well, those with the higher standing come first.
dockchain show lists each person's contribution.`,
		Example: `  dockchain standing
  dockchain standing alice
  dockchain standing docker.io/library/postgres`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runStanding(cmd.Context(), g, strings.Join(args, ""))
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:    []nameKind{shortAuthor},
		ids:     idLookup{args: firstArg},
		spinner: true,
	})
}

func runStanding(ctx context.Context, g *global, author string) error {
	return g.withData(ctx, func(c *api.Client) error {
		s, err := c.Standings(ctx, author)
		if err != nil {
			return fmt.Errorf("reading the standings: %w", err)
		}
		if author != "" {
			return g.ui.print(authorStandingView(g.ui, s, author))
		}
		return g.ui.print(countedView(s))
	})
}

func countedView(s api.Standings) view {
	v := view{value: s, header: []string{"WHO", "COUNTS", "BECAUSE"}, emptyHint: "nobody's opinion counts yet; to trust somebody: dockchain trust add NAME KEY"}
	for _, p := range s.People {
		because := "you trust them"
		switch {
		case p.Who == "me":
			because = "it is you"
		case len(p.Authors) == 0:
			because = "you trust one of their keys, but not their log: dockchain trust add " + p.Who + " AUTHOR"
		case len(p.VouchedBy) > 0:
			because = strings.Join(p.VouchedBy, ", ") + " trusts their judgement"
		}
		if p.Unread {
			because += "; this node has not received their log yet"
		}
		v.names = append(v.names, p.Who)
		v.rows = append(v.rows, []string{p.Who, weightText(p.Weight), because})
	}
	return v
}

func authorStandingView(u *ui, s api.Standings, author string) view {
	v := view{
		value:    s,
		shortIDs: true,
		header:   []string{"IMAGE", "STANDING"},
		reason:   "STANDING",
		emptyHint: "nobody whose opinion counts has said anything about the images of " + shorten(author, 80) +
			"; runs on this machine can take an hour to count",
	}
	for _, r := range s.Repositories {
		v.names = append(v.names, r.Ref)
		v.rows = append(v.rows, []string{r.Ref, r.Standing.String()})
	}
	switch {
	case len(s.Repositories) == 0:
	case s.Author != nil:
		v.lines = append(v.lines, "", "all together: "+s.Author.String())
	default: // an upstream repository, which has no author
		v.lines = append(append(v.lines, ""), standingLines(u, &s.Repositories[0].Standing, nil)...)
	}
	return v
}

// weightText formats w, how much one person counts toward an image's reputation score, as a percentage of a full vote.
func weightText(w float64) string {
	if w > 0 && w < 0.01 {
		return "under 1%"
	}
	return fmt.Sprintf("%.0f%%", 100*w)
}

// standingLines formats s, an image's reputation score, and each person's contribution to it. author, which may be
// nil, is the score of all images by the same author. It is shown if it differs.
func standingLines(u *ui, s, author *runs.Standing) []string {
	if s == nil {
		return nil
	}
	lines := []string{fmt.Sprintf("standing %d of 100, based on %s:", s.Score, peopleCountText(s.People))}
	for _, p := range s.Said {
		lines = append(lines, "  "+contributionText(p))
	}
	if author != nil && author.Score != s.Score {
		lines = append(lines, fmt.Sprintf("all images of this author: standing %d, based on %s",
			author.Score, peopleCountText(author.People)))
	}
	return lines
}

func peopleCountText(n int) string {
	if n == 1 {
		return "1 person"
	}
	return fmt.Sprintf("%d people", n)
}

// contributionText formats one person's usage report and endorsement of an image.
func contributionText(p runs.RanSaid) string {
	var parts []string
	if days := p.Clean + p.Bad; days > 0 {
		text := "ran it on " + plural(days, "day")
		if p.Bad > 0 {
			text += fmt.Sprintf(", %d of them bad", p.Bad)
		}
		parts = append(parts, text)
	}
	if p.Endorsed {
		parts = append(parts, "signed it")
	}
	text := p.Who + "  " + strings.Join(parts, "; ")
	if len(p.VouchedBy) > 0 {
		text += fmt.Sprintf("; counts %s, as %s trusts their judgement", weightText(p.Weight), strings.Join(p.VouchedBy, ", "))
	}
	return text
}
