package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newImagesCommand(g *global) command {
	var quiet bool
	var kind string
	cmd := &cobra.Command{
		Use:        "images",
		SuggestFor: []string{"ls", "list", "image"},
		Short:      "List the images on this disk",
		Long: `List the images on this disk, largest first, and what else uses space in the data directory. For
the images in Docker, use docker images.

Kinds of images: published (by you), pinned, fetched, lent (kept for other nodes), registry
(pulled from another registry), and spare (shared by others and kept while there is room, see
--share-room of dockchain run).

Other files were pushed to the local registry but not published, are incomplete downloads, are
unneeded (dockchain gc removes them), or belong to the database with its logs and index. Files
that several images use count once in the totals. The last line has the number of images and the
size of all image files, as in dockchain status, and then the size of the whole data directory.

An image has a row for each name that a known log gives it. "former" marks a tag that now means
another image, and "copy" a stranger's release of the same bytes.

Revoked images are marked, with the reason. A terminal also marks cached images that are private
or incomplete, counts their signatures, and names the members of the site that have them. If some
images are here for a few of their platforms only, a column names these.

"only here" marks your releases that no other node is known to hold.`,
		Example: `  dockchain images
  dockchain images --kind fetched
  dockchain images -q`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return g.withData(cmd.Context(), func(c *api.Client) error {
				here, err := allImages(cmd.Context(), c, kind)
				if err != nil {
					return fmt.Errorf("listing images: %w", err)
				}
				if !quiet {
					addCacheDetails(cmd.Context(), g.ui, c, here.Images,
						func(i api.ImageHere) (string, *api.Cached) { return i.Digest, i.Cached })
				}
				if g.ui.isTable() && !quiet {
					defer noteOnlyHere(g.ui, here.Images)
				}
				return g.ui.print(localImagesView(g.ui, here, quiet))
			})
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&quiet, "quiet", "q", false, "print only digests")
	f.StringVar(&kind, "kind", "", "`kind`: published, pinned, fetched, lent, registry or spare")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{spinner: true})
}

// allImages returns all local images of the given kind, such as "published" or "pinned", following pagination.
func allImages(ctx context.Context, c *api.Client, kind string) (api.ImagesHere, error) {
	const page = 1000
	all, err := c.Images(ctx, api.ImagesRequest{Kind: kind, Limit: page})
	for err == nil && len(all.Images) < all.Total {
		var more api.ImagesHere
		more, err = c.Images(ctx, api.ImagesRequest{Kind: kind, Limit: page, Offset: len(all.Images)})
		if len(more.Images) == 0 {
			break // images were removed between pages
		}
		all.Images = append(all.Images, more.Images...)
	}
	return all, err
}

func localImagesView(u *ui, here api.ImagesHere, quiet bool) view {
	v := view{value: here, list: anyList(here.Images)}
	if quiet {
		for _, i := range here.Images {
			v.lines = append(v.lines, i.Digest)
		}
		v.names = v.lines
		return v
	}
	v.header = []string{"IMAGE", "SIZE", "KIND", "HOLDERS", "USED", "DIGEST"}
	v.emptyHint = "no images yet; to get one: dockchain fetch AUTHOR/REPO:TAG; to publish one of yours: dockchain publish IMAGE"
	if slices.ContainsFunc(here.Kinds, func(k api.KindHere) bool { return k.Images > 0 }) {
		v.emptyHint = "no images of this kind"
	}
	partly := slices.ContainsFunc(here.Images, func(i api.ImageHere) bool {
		return i.Partial && (i.Magnet != "" || i.Cached == nil || u.isTableOnTerminal()) // scripts count the columns
	})
	if partly {
		v.header = slices.Insert(v.header, len(v.header)-1, "PLATFORMS")
	}
	var states []*api.Cached
	for _, i := range here.Images {
		holders := "-"
		if i.Holders != nil {
			holders = strconv.Itoa(*i.Holders)
		}
		kind := i.Kind
		if i.Cached != nil && u.isTableOnTerminal() {
			if i.Cached.Private {
				kind += ", private"
			}
			if !i.Cached.Complete && i.Magnet == "" {
				kind += ", incomplete"
			}
		}
		if i.OnlyHere && u.isTableOnTerminal() {
			holders = "only here"
		}
		if i.Revoked != "" {
			v.lines = append(v.lines, fmt.Sprintf("revoked: %s: %s", i.Ref, i.Revoked))
		}
		v.names = append(v.names, i.Ref)
		names := shownNames(i)
		if n := 1 + len(i.Names) - len(names); n > 0 {
			v.lines = append(v.lines, fmt.Sprintf("%s: -o json lists %s by strangers", i.Ref, plural(n, "more name")))
		}
		for _, name := range names {
			row := []string{name, units.Bytes(i.Size), kindCell(i, name, kind), holders, formatTimestamp(i.Used)}
			if partly {
				row = append(row, localPlatforms(i))
			}
			v.rows, states = append(v.rows, append(row, i.Digest)), append(states, i.Cached)
		}
	}
	if u.isTableOnTerminal() {
		addCacheColumns(&v, states)
	}
	v.lines = append(v.lines, diskUsageLines(here)...)
	return v
}

// shownNames returns the names of an image. Anyone can publish a copy, so it includes only a few of other strangers.
func shownNames(i api.ImageHere) []string {
	const maxCopies = 5
	names, copies := []string{i.Ref}, 0
	for _, name := range i.Names {
		if isStrangersCopy(i, name) {
			copies++
			if copies > maxCopies {
				continue
			}
		}
		names = append(names, name)
	}
	return names
}

// isStrangersCopy reports whether name begins with the id of another author than that of the image's first name.
func isStrangersCopy(i api.ImageHere, name string) bool {
	author, _, _ := strings.Cut(name, "/")
	return authorIDRegexp.MatchString(author) && !strings.HasPrefix(i.Ref, author+"/")
}

// kindCell returns the KIND cell for one name of an image of the given kind.
func kindCell(i api.ImageHere, name, kind string) string {
	if isStrangersCopy(i, name) {
		kind = "copy"
	}
	isFormer := slices.Contains(i.FormerNames, name)
	switch {
	case slices.Contains(i.RevokedNames, name), i.Revoked != "" && (name == i.Ref || isFormer):
		return kind + ", revoked"
	case isFormer:
		return kind + ", former"
	}
	return kind
}

// noteOnlyHere warns on stderr, because scripts count the lines of the table.
func noteOnlyHere(u *ui, images []api.ImageHere) {
	var refs []string
	for _, i := range images {
		if i.OnlyHere {
			refs = append(refs, i.Ref)
		}
	}
	if len(refs) > 0 {
		u.note("only here: %s", onlyHereText(refs))
	}
}

// onlyHereText names the first few of the user's releases that no other node holds, and says what to do.
func onlyHereText(refs []string) string {
	const shown = 3
	names := strings.Join(refs[:min(len(refs), shown)], ", ")
	if len(refs) > shown {
		names += fmt.Sprintf(" and %d more", len(refs)-shown)
	}
	return "no other node is known to hold " + names + "; on a server, run dockchain pin --follow 'AUTHOR-ID/*'"
}

// diskUsageLines lists the space that no image uses, and ends with the totals. The number and size of the images are
// those of the status command.
func diskUsageLines(here api.ImagesHere) (lines []string) {
	for _, k := range here.Kinds {
		switch {
		case k.Kind == "database" && here.Reserved > 0:
			lines = append(lines, fmt.Sprintf("database: %s, plus %s reserved for a full disk",
				units.Bytes(k.Bytes-here.Reserved), units.Bytes(here.Reserved)))
		case k.Images == 0:
			lines = append(lines, k.Kind+": "+units.Bytes(k.Bytes))
		}
	}
	total := units.Bytes(here.Bytes) + " in all"
	if here.ImageBytes != here.Bytes {
		total = units.Bytes(here.ImageBytes) + "; data directory: " + total
	}
	return append(lines, plural(here.Total, "image")+", "+total)
}

// localPlatforms returns the PLATFORMS cell of an image: "all", or the platforms that are stored locally.
func localPlatforms(i api.ImageHere) string {
	if !i.Partial {
		return "all"
	}
	return orDash(strings.Join(i.Platforms, ", "))
}
