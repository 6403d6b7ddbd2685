package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

type attestOptions struct {
	file, kind, mediaType string
	byDigest              bool
	readers               []string
	trustees              api.Trustees
	proposeFlag
}

func newAttestCommand(g *global) command {
	var o attestOptions
	cmd := &cobra.Command{
		Use:   "attest TARGET --predicate FILE --type URI",
		Short: "Attach a signed statement to an image",
		Long: `Attach a signed statement to an image: how it was built (SLSA provenance), what it contains (SPDX,
CycloneDX), or what a scan found. A statement does not vouch for the image.

TARGET is any image that dockchain endorse accepts: AUTHOR/REPO:TAG, a magnet link, a name in
another registry, or a digest that this node knows.

FILE is the predicate of the statement, a JSON object of up to about 44 KB; - is standard input.
It can also be a whole in-toto statement, a DSSE envelope or a Sigstore bundle. These include their
type, and must be about this image. With --by-digest the log entry refers to FILE by its digest, so
FILE can have any size. You then distribute FILE yourself.

With --for or --trustees the statement is sealed, and can have up to 64 KiB. Everybody sees that it
exists, and for whom. Only you and its readers can read it, with dockchain open. Trustees cannot
read it alone, but enough of them can disclose it later, without you.`,
		Example: `  dockchain attest me/app:1.0 --predicate provenance.json --type https://slsa.dev/provenance/v1
  dockchain attest alice/app:1.0 --predicate statement.intoto.json
  dockchain attest me/app:1.0 --predicate sbom.spdx.json \
    --type https://spdx.dev/Document --by-digest
  dockchain attest me/app:1.0 --predicate audit.json --type https://example.org/audit \
    --for alice,bob --trustees carol,dave,erin --need 2`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runAttest(cmd, g, o, args[0]) },
	}
	o.addFlag(cmd)
	f := cmd.Flags()
	f.StringVar(&o.file, "predicate", "", "`file`: the statement's predicate")
	f.StringVar(&o.kind, "type", "", "`URI`: type of the predicate")
	f.BoolVar(&o.byDigest, "by-digest", false, "refer to the file by its digest instead of including it")
	f.StringVar(&o.mediaType, "media-type", "application/json", "`type`: media type of the file, with --by-digest")
	f.StringSliceVar(&o.readers, "for", nil, "`people`: seal it, so that only they and you can read it")
	f.StringSliceVar(&o.trustees.Trustees, "trustees", nil, "`people`: seal it, so that they can disclose it together; at most 7")
	f.IntVar(&o.trustees.Need, "need", 0, "`number`: trustees needed to disclose it (default: more than half)")
	cmd.MarkFlagsMutuallyExclusive("by-digest", "for")
	cmd.MarkFlagsMutuallyExclusive("by-digest", "trustees")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		args:          []nameKind{shortImage}, // a name without an author is an image of Docker Hub
		nameFlags:     []string{"for", "trustees"},
		check:         checkSoleImage,
		complete:      offerImages,
		ids:           idLookup{args: firstArg, purpose: api.ToSign},
		spinner:       true,
		leavesContent: func() bool { return cmd.Flags().Changed("for") || cmd.Flags().Changed("trustees") },
	})
}

func runAttest(cmd *cobra.Command, g *global, o attestOptions, target string) error {
	if o.file == "" {
		return &usageError{err: errors.New("--predicate FILE is missing: the statement to attach"), command: cmd.CommandPath()}
	}
	f := cmd.Flags()
	isSealed := f.Changed("for") || f.Changed("trustees") || f.Changed("need") // an empty value must not mean public
	if isSealed && strings.Trim(strings.Join(slices.Concat(o.readers, o.trustees.Trustees), ""), " ") == "" {
		return &usageError{err: errors.New("name readers with --for, or trustees with --trustees; --for me seals it for you alone"), command: cmd.CommandPath()}
	}
	req, err := o.request(cmd.InOrStdin(), target)
	if err != nil {
		return fmt.Errorf("reading %s: %w", o.file, err)
	}
	return g.appendOrPropose(cmd.Context(), o.proposeFlag, "attesting "+shorten(target, 80), func(ctx context.Context, c *api.Client) (api.Said, error) {
		if isSealed {
			return c.Seal(ctx, api.SealRequest{AttestRequest: req, For: o.readers, Trustees: o.trustees})
		}
		return c.Attest(ctx, req)
	})
}

func (o attestOptions) request(stdin io.Reader, target string) (api.AttestRequest, error) {
	req := api.AttestRequest{Target: target, PredicateType: o.kind, Way: o.mode()}
	in, err := openFile(stdin, o.file)
	if err != nil {
		return req, err
	}
	defer in.Close()
	if o.byDigest {
		req.Content, req.Predicate, err = describeContent(in, o.mediaType, maxBufferedFile)
	} else {
		req.Predicate, err = loadPredicate(in)
	}
	return req, err
}
