package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// proveOptions are the flags of "ledger prove".
type proveOptions struct {
	format             string
	signatures, attach bool
}

func newLedgerProveCommand(g *global) command {
	var o proveOptions
	cmd := &cobra.Command{
		Use:   "prove TARGET",
		Short: "Print a proof of a release, for checks without a node",
		Long: `Print a proof of a release that can be checked without a node.

For AUTHOR/REPO:TAG, it proves that this is the latest release of the tag and is not revoked, as
of the checkpoint in the proof. For a magnet link, a digest, or a release from before its
repository was transferred, it proves that the release is in its author's log, and whether it is
revoked. A revoked release gets a proof too, and dockchain ledger verify exits with 12 for it.

--signatures also proves who signed the image, as far as this node knows: each signature, that it
was still valid, and which witnesses saw that. TARGET can then also be an image of another
registry, by digest or by a tag that was pulled through this node. --attach stores the proof
beside your image in this node's registry. Tools that copy everything attached to an image, such
as oras cp -r, take the proof along.

--format tlog prints a C2SP tlog-proof for tools for transparency logs. It proves only that the
release is in the log. Such tools need the log's verifier key, which dockchain author show prints,
and the bytes of the entry, which are in the extra data:

  sed -n 's/^extra //p' debian.tlog-proof | base64 -d | jq -cj .entry

--format sigstore prints a bundle for sigstore's tools on one line for each key that signed. They
need that key, which dockchain author show --pem prints.

--format tsr and --format ots write the timestamp that dates the release, as a binary file for
openssl ts or for OpenTimestamps. The command that checks it goes to stderr.`,
		Example: `  dockchain ledger prove alice/debian:12 > debian.proof
  dockchain ledger prove alice/debian:12 --signatures > debian.proof
  dockchain ledger prove me/app:1.0 --attach
  dockchain ledger prove alice/debian:12 --format tlog > debian.tlog-proof
  dockchain ledger prove 'magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567'`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.check(cmd); err != nil {
				return &usageError{err: err, command: cmd.CommandPath()}
			}
			if err := readTorrents(args); err != nil {
				return err
			}
			if o.attach {
				return runLedgerAttach(cmd.Context(), g, args[0])
			}
			if stampVerifiers[o.format] != "" {
				if f, ok := cmd.OutOrStdout().(*os.File); ok && isTerminal(f) && g.ui.isTable() {
					err := fmt.Errorf("a stamp cannot be shown on a terminal: add > FILE.%s", o.format)
					return &usageError{err: err, command: cmd.CommandPath()}
				}
				return runLedgerExportStamp(cmd.Context(), g, args[0], o.format)
			}
			return runLedgerProve(cmd.Context(), g, args[0], o)
		},
	}
	cmd.Flags().StringVar(&o.format, "format", "dockchain", "`format`: dockchain, or tlog, sigstore, tsr or ots for other tools")
	cmd.Flags().BoolVar(&o.signatures, "signatures", false, "also prove who signed the image")
	cmd.Flags().BoolVar(&o.attach, "attach", false, "attach the proof to the image in this node's registry, and print where")
	return declare(cmd, inDefaultNetwork, usesKeeper, traits{
		args:          []nameKind{bareImage},
		check:         checkSoleImage,
		complete:      offerImages,
		ids:           idLookup{args: firstArg},
		spinner:       true,
		signsOnlyWith: "attach",
	})
}

func (o proveOptions) check(cmd *cobra.Command) error {
	switch {
	case !slices.Contains([]string{"dockchain", "tlog", "sigstore", "tsr", "ots"}, o.format):
		return fmt.Errorf("--format %s: use dockchain, tlog, sigstore, tsr or ots", o.format)
	case o.format != "dockchain" && o.format != "sigstore" && (o.signatures || o.attach):
		return fmt.Errorf("--format %s proves only the release and cannot include signatures", o.format)
	case o.attach && cmd.Flags().Changed("format"):
		return errors.New("--attach has its own format: leave out --format")
	}
	return nil
}

func runLedgerProve(ctx context.Context, g *global, target string, o proveOptions) error {
	return g.withData(ctx, func(c *api.Client) error {
		prove := c.ProveReleaseAs
		if o.signatures {
			prove = c.ProveSignatures
		}
		res, err := prove(ctx, target, o.format)
		if o.signatures && errors.Is(err, api.ErrNotFound) && namesRegistry(target) {
			err = &nameError{err, "a proof needs a signature for this very name, from dockchain endorse; " +
				"unlike verify, it counts neither cosign's signatures nor a release by the namespace's owner"}
		}
		if err != nil {
			return fmt.Errorf("proving %s: %w", shorten(target, 80), err)
		}
		g.ui.warnBehind(res.Behind)
		if o.format == "dockchain" && res.Manifests == "" {
			g.ui.note("the proof lacks the image's manifests, so it fits only copies with the signed digest; " +
				"to add them, prove it on a running node that can get the image, unless that is revoked")
		}
		if o.format == "dockchain" && res.Dates == "" && hasTimestamps(ctx, c, res.Author) {
			g.ui.note("the proof has no date yet; prove it again once dockchain ledger log me shows one")
		}
		return g.ui.print(proofView(res))
	})
}

// namesRegistry reports whether target is an image name that begins with a registry's host.
func namesRegistry(target string) bool {
	_, err := upstream.ParseRef(target)
	return err == nil
}

// hasTimestamps reports whether the node is known to request timestamps for the log of author.
func hasTimestamps(ctx context.Context, c *api.Client, author string) bool {
	s, err := c.Status(ctx)
	return err == nil && s.Author == author && len(s.Timestamps) > 0
}

func proofView(p api.LedgerProof) view {
	file := strings.TrimSuffix(p.Proof, "\n") + "\n" + p.Dates + p.Manifests
	return view{value: p, names: []string{p.Ref}, lines: strings.Split(strings.TrimSpace(file), "\n")}
}

func runLedgerAttach(ctx context.Context, g *global, target string) error {
	return g.withData(ctx, func(c *api.Client) error {
		if err := g.beforeSigning(ctx, c); err != nil {
			return err
		}
		res, err := c.WithKeeper(g.signing.keeper).AttachProof(ctx, target)
		if err != nil {
			return fmt.Errorf("attaching a proof to %s: %w", shorten(target, 80), err)
		}
		return g.ui.print(attachedView(res))
	})
}

func attachedView(a api.AttachedProof) view {
	return view{value: a, names: []string{a.Digest}, lines: []string{fmt.Sprintf("%s refers to %s, which is %s", a.Digest, a.Subject, a.Ref)}}
}
