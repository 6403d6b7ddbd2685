package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

type pinOptions struct {
	files    imageFiles
	follow   bool
	keep     int
	load     bool
	noFetch  bool
	platform string
	timeout  time.Duration

	immutable *bool // nil without the flag

	as         string
	allowOlder bool
}

func newPinCommand(g *global) command {
	o := pinOptions{timeout: time.Minute}
	var immutable bool
	cmd := &cobra.Command{
		Use:   "pin TARGET...",
		Short: "Keep images on this disk, regardless of the quota",
		Long: `Keep images on this disk, regardless of the quota. Missing images are fetched.

TARGET is a magnet link, AUTHOR/REPO[:TAG], or the digest of an image on this disk. Images that
you released or pushed need no pin. For an image of another registry, such as quay.io/org/app:1.0,
the node fetches this machine's platform. It also keeps other platforms that clients pull. An
author's image is kept with its signatures, SBOMs and README, which arrive in the background.

` + fileHelp + `

TARGET may also be oci:DIR, oci-archive:FILE or docker-archive:FILE. The node then imports and pins
all images in it. That is a stick of dockchain fetch --with-signatures, or what skopeo, oras, cosign
save, docker save or hauler wrote. Images keep their names; --as names one that the file does not.

With --follow, TARGET is AUTHOR/REPO, AUTHOR/REPO:TAG, or a tag of another registry. The node keeps
its newest release pinned, and unpins the previous one. It checks other registries every 15 minutes.

With --load too, Docker pulls each new release from the node in the background, so that your own
docker pull has nothing left to do. dockchain pin ls shows the progress. Run the same command again
to load the newest release at once.

--follow also takes patterns such as 'alice/*' and 'alice/app:v*', even before the first release. The
node fetches every matching tag in the background, and keeps it. The earlier images of a tag stay
while there is space. With --keep N, it keeps only the N matching tags of each repository that were
released last, and latest if that matches. Signatures do not count.

With --immutable, a keeper refuses a second digest for each tag of a pattern, even after the tag was
revoked. That lasts until you unpin the pattern, or repeat the command with --immutable=false.

With --platform, the node fetches an image for one platform only, and with --follow its new
releases for the same platform. Pins for several platforms add up.

A node that runs with --keep-seeders N counts how many nodes hold each pinned image, and each of your
releases. If there are fewer than N, it announces the image again, keeps offering it, and asks nodes
that run with --lend to keep a copy. Pins for one platform are left out of this. Lost parts of a
pinned image are fetched again.

If only some of the targets were pinned, or Docker cannot be reached for --load, the exit code is 3.`,
		Example: `  dockchain pin alice/app:1.0
  dockchain pin 'magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567' --timeout 10m
  dockchain pin postgres:17
  dockchain pin --file compose.yaml
  dockchain pin oci:/media/stick
  dockchain pin --follow alice/app
  dockchain pin --follow 'alice/*' --keep 10
  dockchain pin --follow 'alice/app:v*' --immutable
  dockchain pin --follow --load quay.io/org/app:1
  dockchain pin alice/app:1.0 --platform linux/arm64
  dockchain pin ls`,
		Args: o.files.requireImages,
		RunE: func(cmd *cobra.Command, args []string) error {
			isNoPattern := func(name string) bool { return !isFollowPattern(name) }
			if cmd.Flags().Changed("keep") && (o.keep < 1 || !o.follow || slices.ContainsFunc(args, isNoPattern)) {
				err := errors.New("--keep needs a number above 0, --follow and a pattern such as 'alice/app:*'")
				return &usageError{err: err, command: "dockchain pin"}
			}
			if cmd.Flags().Changed("immutable") {
				if !o.follow || len(o.files) > 0 || slices.ContainsFunc(args, isNoPattern) {
					err := errors.New("--immutable needs --follow and a pattern such as 'alice/app:v*'")
					return &usageError{err: err, command: "dockchain pin"}
				}
				o.immutable = &immutable
			}
			if slices.ContainsFunc(args, isLayout) || o.as != "" || o.allowOlder {
				return o.importSticks(cmd.Context(), g, args)
			}
			if err := readTorrents(args); err != nil {
				return err
			}
			return g.withImages(cmd, args, o.files, func(all []namedImage) error { return runPin(cmd.Context(), g, o, all) })
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.follow, "follow", false, "keep the newest release of a repository, or every tag of a pattern")
	f.IntVar(&o.keep, "keep", 0, "`number`: tags of each repository that a pattern keeps besides latest (default: all)")
	f.BoolVar(&immutable, "immutable", false, "with a pattern: as a keeper, refuse to overwrite its tags")
	f.BoolVar(&o.load, "load", false, "with --follow: have Docker pull each new release")
	f.BoolVar(&o.noFetch, "no-fetch", false, "pin only images that are already complete here")
	f.StringVar(&o.platform, "platform", "",
		"keep only this `os/arch[/variant]` (default: all of an author's image, else this machine's)")
	f.DurationVar(&o.timeout, "timeout", o.timeout, "`time`: longest wait without progress")
	f.StringVar(&o.as, "as", "", "`HOST/REPO[:TAG]`: the name of an imported image that its file does not name")
	f.BoolVar(&o.allowOlder, "allow-older", false, "let an older stick move the tags of other registries back")
	o.files.addFlag(cmd)
	addLayersFlag(cmd, g)
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{bareFetched},
		check:    checkSoleImage,
		complete: offerHubImages,
		ids:      idLookup{args: allArgs, areImages: true},
	}).with(newPinListCommand(g))
}

func newPinListCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List pinned images and how many nodes hold them",
		Example: `  dockchain pin ls
  dockchain pin ls -o name`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runPinList(cmd.Context(), g) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{})
}

func newUnpinCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "unpin TARGET...",
		Short: "Unpin images, or stop following repositories",
		Long: `Unpin images, by the name you pinned, by digest or by magnet link, or stop following a repository.
The images stay until their space is needed (dockchain gc). A keeper names the current releases that
it no longer keeps, and the command that keeps them. With -o name, it prints only their names.`,
		Example: `  dockchain unpin alice/app:1.0
  dockchain unpin alice/app
  dockchain unpin 'alice/*'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runUnpin(cmd.Context(), g, args) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{barePinned},
		check:    checkSoleImage,
		complete: offerHubImages,
		ids:      idLookup{args: allArgs, purpose: api.ToRemove, areImages: true},
		spinner:  true,
	})
}

func runPin(ctx context.Context, g *global, o pinOptions, images []namedImage) error {
	if o.timeout <= 0 {
		return &usageError{err: fmt.Errorf("--timeout %s: must be more than 0", o.timeout), command: "dockchain pin"}
	}
	if o.load && !o.follow {
		return &usageError{err: errors.New("--load needs --follow; to load an image once, use dockchain fetch --load"), command: "dockchain pin"}
	}
	with := g.withNode
	if o.noFetch && !o.load {
		with = g.withData
	}
	return with(ctx, func(c *api.Client) error {
		var pinned []api.Pin
		var errs []error
		for _, img := range images {
			if p, err := o.pin(ctx, g, c.In(img.network), img); err != nil {
				errs = append(errs, img.wrap("pinning", err))
			} else {
				pinned = append(pinned, p)
			}
			if ctx.Err() != nil {
				break
			}
		}
		err := cmp.Or(joinPartial(errs, len(images)), context.Cause(ctx))
		if slices.ContainsFunc(pinned, func(p api.Pin) bool { return isFollowPattern(p.Follows) && !p.Whole }) {
			g.ui.note("the node fetches matching releases in the background; dockchain pin ls shows how many are here")
		}
		if len(pinned) > 0 {
			err = errors.Join(err, g.ui.print(pinsView(pinned, time.Now())), notLoadedError(pinned[len(pinned)-1].Loader))
		}
		return err
	})
}

func (o pinOptions) pin(ctx context.Context, g *global, c *api.Client, img namedImage) (api.Pin, error) {
	show, stop := g.ui.progress()
	defer stop()
	isFixed := img.position != "" && strings.Contains(img.name, "@") && !o.load // a digest among a file's tags
	p, err := c.Pin(ctx, api.PinRequest{
		Target:    img.name,
		Follow:    o.follow && !isFixed,
		Keep:      o.keep,
		Immutable: o.immutable,
		Load:      o.load,
		NoFetch:   o.noFetch,
		Timeout:   o.timeout,
		Platform:  cmp.Or(o.platform, img.platform),
	}, show)
	return p, o.withHubHint(img.name, err)
}

// withHubHint adds the command that pins Docker Hub's image to err, if target's first part is an unknown author name.
func (o pinOptions) withHubHint(target string, err error) error {
	first, _, _ := strings.Cut(target, "/")
	name := "docker.io/" + target
	if _, invalid := upstream.ParseRef(name); !errors.Is(err, api.ErrNoAlias) || upstream.IsHost(first) || invalid != nil {
		return err
	}
	command := "dockchain pin"
	if o.follow {
		command += " --follow"
	}
	if o.load {
		command += " --load"
	}
	return &nameError{err, fmt.Sprintf("for Docker Hub's image: %s %s; for an author's: dockchain alias add %s AUTHOR-ID",
		command, name, first)}
}

// notLoadedError returns an error with exit code 3 saying why a pinned image cannot be loaded into Docker yet, or nil
// if p is nil.
func notLoadedError(p *api.LoadProblem) error {
	if p == nil {
		return nil
	}
	return &nodeExitError{message: "the node follows the image, but cannot load it yet: " + p.Why, hint: p.Fix, code: 3}
}

func runUnpin(ctx context.Context, g *global, targets []string) error {
	if err := readTorrents(targets); err != nil {
		return err
	}
	return g.withData(ctx, func(c *api.Client) error {
		kept, err := c.KeptReleases(ctx)
		if err != nil {
			return fmt.Errorf("listing the kept releases: %w", err)
		}
		err = g.forEach(targets, "unpinning", func(target string) error {
			return withListHint("dockchain pin ls", c.Unpin(ctx, target))
		})
		if len(kept) > 0 {
			return errors.Join(err, printNoLongerKept(ctx, g, c, kept))
		}
		return err
	})
}

// printNoLongerKept names the releases that a keeper kept before, and may now delete.
func printNoLongerKept(ctx context.Context, g *global, c *api.Client, before []string) error {
	after, err := c.KeptReleases(ctx)
	if err != nil {
		g.ui.note("Cannot tell which releases this keeper still keeps: %v", err)
		return nil
	}
	dropped := slices.DeleteFunc(before, func(ref string) bool {
		_, isKept := slices.BinarySearch(after, ref)
		return isKept
	})
	if g.ui.format == formatName {
		return g.ui.print(view{names: dropped})
	}
	if len(dropped) > 0 {
		g.ui.note("No rule keeps %s any more, and this keeper may have the only copy. To prevent eviction, run:",
			plural(len(dropped), "current release"))
		g.ui.noteCommand(g.commandLine("pin " + strings.Join(dropped, " ")))
	}
	return nil
}

func runPinList(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		all, err := c.Pins(ctx)
		if err != nil {
			return fmt.Errorf("listing pins: %w", err)
		}
		addCacheDetails(ctx, g.ui, c, all.Pins, func(p api.Pin) (string, *api.Cached) { return p.Digest, p.Cached })
		return g.ui.print(pinListView(g.ui, all, time.Now()))
	})
}
