package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newRebuildCommand(g *global) command {
	var req api.RebuildRequest
	cmd := &cobra.Command{
		Use:   "rebuild IMAGE",
		Short: "Print a script that builds an image from its source",
		Long: `Print a script that builds an image again from its source, and compares the two with dockchain
diff. This command runs nothing. Read the script before you run it: a build runs the publisher's
code on your machine.

The source is the first that exists of: BuildKit's provenance in the image, GitHub's attestation
beside it, an attestation in a log, and the labels org.opencontainers.image.source and .revision.
--source and --revision take their place. Warnings name whatever the script cannot reproduce.

If the images are the same, tell others with dockchain endorse IMAGE --rebuilt YOURS.`,
		Example: `  dockchain rebuild alice/app:1.1
  dockchain rebuild quay.io/org/app:1.0 --with buildah
  dockchain rebuild alice/app:1.1 --source https://example.org/app.git --revision v1.1`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			req.Target = args[0]
			return runRebuild(cmd.Context(), g, req)
		},
	}
	f := cmd.Flags()
	f.StringVar(&req.With, "with", "docker", "`docker|buildx|buildah`: the builder")
	f.StringVar(&req.Source, "source", "", "`URL`: git repository of the source; #REVISION:DIRECTORY may follow")
	f.StringVar(&req.Revision, "revision", "", "`commit`: revision of the source")
	f.StringVar(&req.Platform, "platform", "", "`os/arch`: build only this platform")
	f.BoolVar(&req.Insecure, "insecure", false, "allow plain HTTP and unverified TLS for registries")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{shortAuthor},
		check:    checkSoleImage,
		complete: offerImages,
		ids:      idLookup{args: firstArg},
	})
}

func runRebuild(ctx context.Context, g *global, req api.RebuildRequest) error {
	return g.withData(ctx, func(c *api.Client) error {
		var r api.Rebuild
		err := withImages(ctx, g.ui, c, []*string{&req.Target}, func(c *api.Client) (err error) {
			show, stop := g.ui.progress()
			defer stop()
			r, err = c.Rebuild(ctx, req, show)
			return err
		})
		if err != nil {
			return fmt.Errorf("finding the source of %s: %w", shorten(req.Target, 200), err)
		}
		if g.ui.isTable() && !g.ui.isTTY() { // on a terminal, the script's comments show them
			for warning := range strings.Lines(r.Warnings) {
				g.ui.printMarked("dockchain: warning:", toneWarn, " "+strings.TrimSpace(warning))
			}
		}
		return g.ui.print(view{value: r, names: []string{r.Source}, text: r.Script})
	})
}

// rebuiltRole is the endorsement role of someone who reproduced an image from source.
const rebuiltRole = "rebuilt"

// compareRebuilt compares req.Target, the image to be endorsed, with the image named rebuilt, which the user built
// from source. If all platforms match, it fills in req to state that the image was reproduced. Otherwise it returns an
// error.
func (g *global) compareRebuilt(ctx context.Context, req *api.EndorseRequest, rebuilt string) error {
	if req.Role != "" && req.Role != rebuiltRole {
		return &usageError{err: errors.New("--rebuilt signs with the role rebuilt; leave out --as"), command: "dockchain endorse"}
	}
	return g.withData(ctx, func(c *api.Client) error {
		meant, err := c.Endorse(ctx, api.EndorseRequest{Target: req.Target, Ask: true})
		if err != nil {
			return fmt.Errorf("endorsing %s: %w", shorten(req.Target, 200), err)
		}
		_, digest, _ := strings.Cut(meant.Image, "@")
		from, err := pushedSource(ctx, c, req.Target)
		if err != nil || from != "blobs:"+digest {
			from = meant.Image
		}
		d, err := g.diff(ctx, c, api.DiffRequest{From: from, To: rebuilt, Thorough: true, Limit: maxListedFiles})
		if err != nil {
			return err
		}
		for _, line := range diffView(d, maxListedFiles).lines {
			g.ui.note("%s", line)
		}
		switch {
		case d.Answer == api.Different:
			return fmt.Errorf("%w, so nothing was signed", errDifferent)
		case len(d.OnlyFrom) > 0:
			return fmt.Errorf("%w: a signature counts for all platforms, and %s was not rebuilt; nothing was signed",
				errDifferent, strings.Join(d.OnlyFrom, ", "))
		case d.SameStored:
			return &nameError{
				fmt.Errorf("%w: %s is the image itself, not a rebuild; nothing was signed",
					api.ErrBadRequest, shorten(rebuilt, 200)),
				"build it with the script from dockchain rebuild; " +
					"if your build is identical, name the builder's output, as oci:DIR or oci-archive:FILE",
			}
		}
		req.Role, req.Digest, req.Comment = rebuiltRole, d.From, strings.TrimSuffix(d.Answer+"; "+req.Comment, "; ")
		return nil
	})
}
