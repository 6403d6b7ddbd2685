package main

import (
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

func newShowCommand(g *global) command {
	readme, files := false, false
	cmd := &cobra.Command{
		Use:        "show TARGET",
		SuggestFor: []string{"inspect", "history"},
		Short:      "Show an image's details, files and holders",
		Long: `Show a published, shared or cached image. Name a cached image as you would for docker pull. The
node asks no registry, and does not count this as a pull. If the image is not here, it checks
that a holder or the author's keeper answers. In a site, it also finds the images that only other
members have cached.

For a release, it lists the signatures, SBOMs and provenance that its author has attached, and the
findings of her newest scan with each scanner and of each platform. It downloads no layer, and
does not verify those signatures.`,
		Example: `  dockchain show alice/debian:12
  dockchain show postgres:17
  dockchain show me/app:1.0 -o json
  dockchain show alice/debian:12 --readme
  dockchain show alice/debian:12 --files`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := readTorrents(args); err != nil {
				return err
			}
			if readme {
				return runReadme(cmd.Context(), g, args[0])
			}
			return runShow(cmd.Context(), g, args[0], files)
		},
	}
	cmd.Flags().BoolVar(&readme, "readme", false, "print only the README, even if the image is not here")
	cmd.Flags().BoolVar(&files, "files", false, "also list the files of the image, as in a pipe")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{bareShown},
		check:    checkSoleImage,
		complete: offerHubImages,
		ids:      idLookup{args: firstArg},
		spinner:  true,
	})
}

func runShow(ctx context.Context, g *global, target string, files bool) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.Show(ctx, target)
		if err == nil && res.CachedAs != "" && g.ui.isTableOnTerminal() {
			g.ui.note("Another image is shared under this name: %s", res.Digest)
			res, err = c.Show(ctx, res.CachedAs)
		}
		if err != nil {
			return fmt.Errorf("showing %s: %w", shorten(target, 80), g.explainNotShown(ctx, c, target, err))
		}
		g.ui.warnBehind(res.Behind)
		if res.OpinionsIncomplete {
			g.ui.note("Endorsements and standing may be incomplete: the network has not answered yet. Try again.")
		}
		var layers string
		if isOnlyCached(res.Found) {
			layers = layerSummary(ctx, c, res)
		}
		v := shownView(g.ui, res, layers)
		if res.Shared == nil && res.Cached == nil {
			v = v.withAttachments(ctx, g.ui, c, res)
		}
		if top, err := c.Top(ctx, api.TopRequest{Image: res.Digest, Limit: 1}); err == nil && len(top.Images) == 1 {
			v.lines = append([]string{runStatsLine(top.Images[0])}, v.lines...)
		}
		if g.ui.isTTY() {
			v = v.withTTYSummary(ctx, g, c, res, files)
		}
		return g.ui.print(v)
	})
}

func shownView(u *ui, s api.Shown, layers string) view {
	v := view{value: s, names: []string{s.Ref}, verbatim: true}
	add := func(name, value string) {
		if value != "" {
			v.rows = append(v.rows, []string{name, value})
		}
	}
	add("image", s.Ref)
	add("title", u.quote(oneLine(s.Title)))
	add("description", u.quote(oneLine(s.Description)))
	add("author", s.Author)
	add("digest", s.Digest)
	add("media type", s.MediaType)
	add("size", units.Bytes(s.Size))
	add("platforms", strings.Join(s.Platforms, ", "))
	if s.Shared == nil && (s.Cached == nil || !s.Created.IsZero()) {
		add("created", s.Created.UTC().Format(time.RFC3339))
	}
	add("layers", layers)
	add("here", hereText(s.Found))
	add("cached as", s.CachedAs)
	if s.Cached != nil {
		v.rows = append(v.rows, cachedRows(u, s)...)
	} else if s.Shared == nil {
		add("entry", fmt.Sprintf("%d of a log of %d", s.Entry, s.LogSize))
	}
	add("built from", oneLine(s.BuiltFrom))
	if s.Talk > 0 {
		add("talk", plural(s.Talk, "thread")+": "+u.inNetwork("dockchain talk "+s.Ref))
	}
	add("revoked", oneLine(s.Revoked))
	if s.Readme != nil {
		add("readme", units.Bytes(s.Readme.Size)+", shown by --readme")
	}
	for _, key := range slices.Sorted(maps.Keys(s.Labels)) {
		add("label", u.quote(key+"="+s.Labels[key]))
	}
	if s.NoHolder {
		add("available", "no holder answers")
	} else {
		for _, h := range s.Holders {
			add("holder", h)
		}
	}
	for _, b := range s.Blobs {
		here := ""
		if b.Local {
			here = ", here"
		}
		add("file", b.Digest+"  "+units.Bytes(b.Size)+here)
	}
	v.lines = slices.Concat(nameLines(s.Names), transferLines(s.Moved), standingLines(u, s.Standing, s.AuthorStanding), opinionLines(u, s.Opinions))
	v.lines = append(v.lines, sharedLines(u, s.Shared)...)
	if warning := imitationWarning(s.Found); warning != "" {
		v.lines = append(v.lines, "The name "+warning+".")
	}
	if s.Magnet != "" {
		v.lines = append(v.lines, s.Magnet)
	}
	return v
}

// sharedLines summarizes who shares an upstream image, and lists the digests that they report for its tag.
func sharedLines(u *ui, s *api.Shared) []string {
	if s == nil {
		return nil
	}
	lines := []string{s.Summary(u.now())}
	if s.People == 1 || (len(s.Digests)+s.More == 1 && len(s.Trusted) == 0) {
		return lines
	}
	for _, d := range s.Digests {
		lines = append(lines, "  "+d.Digest+"  "+d.Summary(u.now()))
	}
	if s.More > 0 {
		lines = append(lines, "  and "+plural(s.More, "other digest"))
	}
	return lines
}
