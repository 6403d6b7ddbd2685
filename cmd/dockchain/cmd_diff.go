package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/lent"
)

// Results of the diff command that map to nonzero exit codes.
var (
	errDifferent = errors.New("the images differ")
	errOnlyLogs  = errors.New("only logs and caches differ")
)

// maxListedFiles is the number of differing files that diff lists without --all.
const maxListedFiles = 20

func newDiffCommand(g *global) command {
	var req api.DiffRequest
	var all bool
	cmd := &cobra.Command{
		Use:   "diff IMAGE IMAGE",
		Short: "Compare two images, file by file",
		Long: `Compare two images, file by file, and how they start. Each is a release, a magnet link, a name in
another registry, or anything that dockchain publish takes. The answer is one of these:

  same               their digests are equal (exit code 0)
  same files         only times and packing differ (0)
  same but for logs  only logs and caches of package managers differ (3)
  different          anything else differs (12)

Files are equal if their kind, bytes, owner, mode, links and extended attributes are. Labels,
history and times are shown and do not count. Each platform that both images have gets its answer,
and the worst one decides the exit code.`,
		Example: `  dockchain diff alice/app:1.0 alice/app:1.1
  dockchain diff alice/app:1.1 docker-daemon:app:rebuilt
  dockchain diff quay.io/org/app:1.0 oci:./layout --platform linux/arm64 --all`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if req.From, req.To = args[0], args[1]; !all && g.ui.isTable() {
				req.Limit = maxListedFiles
			}
			return runDiff(cmd.Context(), g, req)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&all, "all", false, "list all differences, and not only the first 20")
	f.StringVar(&req.Platform, "platform", "", "`os/arch`: compare only this platform")
	f.BoolVar(&req.Insecure, "insecure", false, "allow plain HTTP and unverified TLS for registries")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{shortAuthor},
		check:    checkSources,
		complete: offerImages,
		ids:      idLookup{args: allArgs, areImages: true},
	})
}

func runDiff(ctx context.Context, g *global, req api.DiffRequest) error {
	return g.withData(ctx, func(c *api.Client) error {
		d, err := g.diff(ctx, c, req)
		if err == nil {
			err = g.ui.print(diffView(d, req.Limit))
		}
		return cmp.Or(err, map[string]error{api.Different: errDifferent, api.SameButForLogs: errOnlyLogs}[d.Answer])
	})
}

func (g *global) diff(ctx context.Context, c *api.Client, req api.DiffRequest) (d api.Diff, err error) {
	err = withImages(ctx, g.ui, c, []*string{&req.From, &req.To}, func(c *api.Client) error {
		show, stop := g.ui.progress()
		defer stop()
		d, err = c.Diff(ctx, req, show)
		return err
	})
	return d, err
}

// withImages normalizes the image names in targets in place, and calls do with a client that gives the node access to
// the local files and Docker Engine they refer to.
func withImages(ctx context.Context, u *ui, c *api.Client, targets []*string, do func(*api.Client) error) error {
	var places lent.Places
	inEngine := false
	for _, target := range targets {
		if s, err := c.Show(ctx, *target); err == nil && !isOnlyCached(s.Found) {
			u.warnBehind(s.Behind)
			continue // a release takes precedence over a local file
		}
		source, err := pushedSource(ctx, c, *target)
		if err == nil {
			err = checkStream(source)
		}
		if err == nil {
			*target, err = absoluteSource(source)
		}
		if err != nil {
			return err
		}
		if _, path, name, ok := splitPath(*target); ok {
			places = append(places, lent.Place{Path: path, Name: name})
		}
		inEngine = inEngine || isInEngine(*target)
	}
	if len(places) > 0 && lent.Works {
		lending, stop := c.LendingFiles(ctx, func(ctx context.Context, node *api.FilesConn) { places.Serve(ctx, node) })
		defer stop()
		c = lending
	}
	return withEngine(ctx, c, inEngine, do)
}

// diffView formats the differences between two images, per platform. limit caps each list of differing image settings;
// 0 means no limit.
func diffView(d api.Diff, limit int) view {
	v := view{value: d, list: anyList(d.Platforms), noWrap: true}
	for _, p := range d.Platforms {
		head := diffSummary(p)
		if len(d.Platforms)+len(d.OnlyFrom)+len(d.OnlyTo) > 1 {
			head = p.Platform + ": " + head
		}
		v.lines = append(v.lines, head)
		for _, f := range p.Files {
			line := fmt.Sprintf("  %-7s  %s", f.Kind, f.Path)
			if how := slices.DeleteFunc([]string{f.How, map[bool]string{true: "a log or cache"}[f.Log]}, func(s string) bool { return s == "" }); len(how) > 0 {
				line += "  (" + strings.Join(how, ", ") + ")"
			}
			v.names, v.lines = append(v.names, f.Path), append(v.lines, line)
		}
		if more := p.Differing - len(p.Files); more > 0 {
			v.lines = append(v.lines, fmt.Sprintf("  and %d more; --all lists them", more))
		}
		v.lines = slices.Concat(v.lines, settingLines("starts", p.Starts, limit), settingLines("ignored", p.Remarks, limit))
	}
	for i, only := range [][]string{d.OnlyFrom, d.OnlyTo} {
		if len(only) > 0 {
			v.lines = append(v.lines, fmt.Sprintf("not compared, of the %s image: %s", []string{"first", "second"}[i], strings.Join(only, ", ")))
		}
	}
	return v
}

// diffSummary returns the answer for one platform, and a sentence that explains it.
func diffSummary(p api.PlatformDiff) string {
	var text string
	switch files := plural(p.Compared, "file"); {
	case p.Answer == api.Same:
		return "same: the digests are equal"
	case p.Answer == api.SameFiles && p.Compared == 0:
		return "same files: the layers and the runtime settings are equal"
	case p.Answer == api.SameFiles:
		text = files + " and the runtime settings are equal"
	case p.Differing == 0:
		return p.Answer + ": only the runtime settings differ"
	case p.Differing == 1:
		text = "1 of " + files + " differs"
	default:
		text = fmt.Sprintf("%d of %s differ", p.Differing, files)
	}
	if len(p.Starts) > 0 {
		text += ", and so do the runtime settings"
	}
	if p.UnreadLayers > 0 {
		text += " (not counting " + plural(p.UnreadLayers, "common layer") + ")"
	}
	return p.Answer + ": " + text
}

func settingLines(word string, all []api.Setting, limit int) (lines []string) {
	for i, s := range all {
		if i == limit && limit > 0 {
			return append(lines, fmt.Sprintf("  and %d more; --all lists them", len(all)-i))
		}
		if limit > 0 {
			s.Was, s.Is = shorten(s.Was, 200), shorten(s.Is, 200)
		}
		lines = append(lines, fmt.Sprintf("  %-7s  %s was %s, is %s", word, s.Name, cmp.Or(s.Was, "not set"), cmp.Or(s.Is, "not set")))
	}
	return lines
}
