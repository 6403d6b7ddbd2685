package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newRemoveCommand(g *global) command {
	var yes bool
	cmd := &cobra.Command{
		Use:        "rm IMAGE...",
		Aliases:    []string{"rmi"},
		SuggestFor: []string{"remove", "delete", "del", "erase", "untag"},
		Short:      "Remove images from this disk",
		Long: `Remove images from this disk, and stop serving them to others. Files that other images
need stay. Images in Docker stay too: docker rmi removes those.

IMAGE is a name or a digest, as dockchain images lists them, or a magnet link. If you published,
shared, fetched or pulled an image by several names, it loses the name you give, and is deleted with
its last name, as with docker rmi. A digest or link removes it under all names. The command first
lists the other names that go with the image. Names that are only in an author's log stay listed
until then, and cannot be removed one by one.

hello:1 is enough if only one image on this disk has that name. Among several, it means your own.

If you published, shared or pinned an image, the command asks first on a terminal. Scripts need
--yes. Your log keeps the release, so the name stays known, but others can no longer get the
image from this node.

Exit code 3 means that only some of the images were removed, 10 that none was found.`,
		Example: `  dockchain rm alice/app:1.0
  dockchain rm quay.io/org/app:1.0 sha256:9a6baf4a709f
  dockchain rm me/app:1.0 --yes`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runRemove(cmd.Context(), g, yes, args) },
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask about images that you published, shared or pinned")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:      []nameKind{bareStored},
		check:     checkSoleImage,
		complete:  offerHubImages,
		ids:       idLookup{args: allArgs, purpose: api.ToRemove, areImages: true},
		flagHints: map[string]string{"-f --force": "to skip the question, use --yes"},
	})
}

func runRemove(ctx context.Context, g *global, yes bool, targets []string) error {
	if err := readTorrents(targets); err != nil {
		return err
	}
	return g.withData(ctx, func(c *api.Client) error {
		var removed []api.RemovedImage
		queue := removalQueue{client: c, yes: yes, waiting: targets}
		err := g.forEach(targets, "removing", func(target string) error {
			got, err := queue.next(ctx)
			g.noteOtherNames(got, targets)
			if errors.Is(err, api.ErrKept) {
				if err = g.confirmRemove(target, err); err == nil {
					got, err = c.Remove(ctx, api.RemoveRequest{Image: target, Yes: true})
				}
			}
			if err == nil {
				removed = append(removed, got)
			}
			return explainNotRemoved(ctx, c, target, err)
		})
		if len(removed) > 0 {
			err = errors.Join(err, g.ui.print(removedView(removed)))
		}
		for _, r := range removed {
			for _, note := range r.Notes {
				g.ui.note("%s: %s", r.Ref, note)
			}
		}
		return err
	})
}

// A removalQueue removes images with as few requests as possible, and returns their results one at a time.
type removalQueue struct {
	client  *api.Client
	yes     bool
	waiting []string           // the images whose results next has not returned
	results []api.RemoveResult // those that the node has sent, for the first of waiting
}

// next returns the result for the next image. With an error, it returns the names that would have gone, if they are
// known. After [api.ErrKept], the node has not touched the later images, so the caller can ask the user first.
func (q *removalQueue) next(ctx context.Context) (api.RemovedImage, error) {
	images := q.waiting
	q.waiting = q.waiting[1:]
	if len(q.results) == 0 {
		var err error
		q.results, err = q.client.RemoveAll(ctx, api.RemoveAllRequest{Images: images, Yes: q.yes})
		if err != nil {
			return api.RemovedImage{}, err
		}
	}
	result := q.results[0]
	q.results = q.results[1:]
	if result.Error != nil {
		return result.Image, result.Error
	}
	return result.Image, nil
}

// noteOtherNames says which other names a removal takes with it, unless the user gave them too.
func (g *global) noteOtherNames(r api.RemovedImage, given []string) {
	others := slices.DeleteFunc(slices.Clone(r.Names), func(name string) bool { return slices.Contains(given, name) })
	if len(others) > 0 {
		g.ui.note("Removing %s also removes %s, which is the same image.", r.Ref, strings.Join(others, ", "))
	}
}

// explainNotRemoved adds a hint to an error from rm. If target exists only in the local registry, it points to "repo
// rm".
func explainNotRemoved(ctx context.Context, c *api.Client, target string, err error) error {
	if !errors.Is(err, api.ErrNotFound) {
		return withListHint("dockchain images", err)
	}
	repo, tag := target, "latest"
	if at := strings.LastIndex(target, ":"); at > strings.LastIndex(target, "/") {
		repo, tag = target[:at], target[at+1:]
	}
	if r, rerr := c.Repo(ctx, repo); rerr == nil && slices.ContainsFunc(r.Tags, func(t api.RepositoryTag) bool { return t.Tag == tag }) {
		return &notListedError{
			fmt.Errorf("%w among the images: it is only in the local registry; "+
				"to remove that repository, use dockchain repo rm %s", api.ErrNotFound, r.Name),
			"dockchain repo show " + r.Name,
		}
	}
	return withListHint("dockchain images", err)
}

var errRemoveDeclined = errors.New("it was not removed")

// confirmRemove asks the user before removing target, a published, shared or pinned image, and returns nil for yes.
// The asks argument is the error with which the node demanded confirmation. It is returned if there is no terminal.
func (g *global) confirmRemove(target string, asks error) error {
	if !isTerminal(os.Stdin) || !isTerminal(os.Stdout) {
		return asks
	}
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return asks
	}
	defer tty.Close()
	g.ui.note("%s: %s.", target, strings.TrimPrefix(asks.Error(), api.ErrKept.Error()+": "))
	if !promptYesNo(tty, "Remove it?") {
		return errRemoveDeclined
	}
	return nil
}

func removedView(all []api.RemovedImage) view {
	v := view{value: all, list: anyList(all)}
	for _, r := range all {
		v.names = append(v.names, r.Ref)
		if len(r.Left) > 0 {
			v.lines = append(v.lines, fmt.Sprintf("removed the name %s; the image is still here as %s", r.Ref, strings.Join(r.Left, ", ")))
			continue
		}
		line := "removed " + r.Ref
		if len(r.Names) > 0 {
			line += ", also called " + strings.Join(r.Names, ", ")
		}
		v.lines = append(v.lines, line+"; freed "+units.Bytes(r.Freed))
	}
	return v
}
