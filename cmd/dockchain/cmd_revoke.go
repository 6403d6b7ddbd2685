package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func newRevokeCommand(g *global) command {
	var req api.RevokeRequest
	var p proposeFlag
	cmd := &cobra.Command{
		Use:        "revoke TARGET",
		SuggestFor: []string{"unpublish", "yank", "retract", "withdraw"},
		Short:      "Revoke a release",
		Long: `Revoke a release. TARGET is me/REPO:TAG, a digest or NAME@DIGEST. This also withdraws your
endorsements and statements about an image. To revoke what a key signed, use dockchain revoke key.

A revoked tag is valid again with its next release. A revoked digest is revoked for good, under
all names, and the command first lists the tags that end with it. Every node that learns of a
revocation rejects the image from then on. Existing copies are not deleted. On a terminal, the
command asks first, unless CI is set or -o is json, jsonl or name.

Other tags that point to the same image stay valid, and the command names them. Tags of the
repository that have moved on, as latest does, no longer keep the image valid. Without a valid tag,
pulls of a pinned digest end too, and the command says so.

The founder of a private network can also revoke a release of a removed or expired member, as
NAME/REPO:TAG or NAME/REPO@DIGEST. Then --last-valid is an entry of that member's log.`,
		Example: `  dockchain revoke me/app:1.0 --reason broken
  dockchain revoke sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
  dockchain revoke me/app:nightly --last-valid 12`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			req.Target = args[0]
			return runRevoke(cmd.Context(), g, p, req)
		},
	}
	p.addFlag(cmd)
	cmd.Flags().Bool("yes", false, "skip the question")
	cmd.Flags().StringVar(&req.Reason, "reason", "", "`text`: public reason, on one line")
	cmd.Flags().Uint64Var(&req.LastValid, "last-valid", 0, "releases up to this `entry` of your log stay valid")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		revokes:     true,
		args:        []nameKind{shortImage},
		check:       checkSoleImage,
		complete:    offerImages,
		ids:         idLookup{args: firstArg, purpose: api.ToRevoke},
		spinner:     true,
		syncsAlways: true,
	}).with(newRevokeKeyCommand(g))
}

func newRevokeKeyCommand(g *global) command {
	var req api.RevokeRequest
	var p proposeFlag
	cmd := &cobra.Command{
		Use:   "key FINGERPRINT --last-valid ENTRY",
		Short: "Revoke what a stolen key signed",
		Long: `Revoke, for good, everything that one of your keys signed after an entry of your log. What it
signed up to that entry remains valid. FINGERPRINT is a current or former key of yours, as shown
by dockchain author show and dockchain ledger show, or at least its first 8 digits.

If you have several keys, a revoked key no longer speaks for you, as long as enough keys remain.
Your only key cannot be revoked; replace it with dockchain author rotate or recover.`,
		Example: `  dockchain revoke key 5ae3f4c1 --last-valid 12 --reason lost`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("last-valid") {
				return &usageError{err: errors.New("--last-valid ENTRY is missing: the last entry that remains valid"), command: cmd.CommandPath()}
			}
			req.Key = args[0]
			return runRevoke(cmd.Context(), g, p, req)
		},
	}
	p.addFlag(cmd)
	cmd.Flags().Bool("yes", false, "skip the question")
	cmd.Flags().StringVar(&req.Reason, "reason", "", "`text`: public reason, on one line")
	cmd.Flags().Uint64Var(&req.LastValid, "last-valid", 0, "what the key signed up to this `entry` of your log stays valid")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		revokes:     true,
		args:        []nameKind{plainName},
		spinner:     true,
		syncsAlways: true,
	})
}

func runRevoke(ctx context.Context, g *global, p proposeFlag, req api.RevokeRequest) error {
	req.Way = p.mode()
	err := g.withData(ctx, func(c *api.Client) error {
		if err := g.confirmRevoke(ctx, c, req); err != nil {
			return err
		}
		res, err := c.Revoke(ctx, req)
		if err != nil {
			return fmt.Errorf("revoking %s: %w", shorten(req.Target+req.Key, 80), err)
		}
		defer g.noteStillValid(res)
		defer g.noteEnded(res)
		if res.Proposal != "" {
			return g.saveProposal(p, api.Said{Type: "revoke", What: res.What, Author: res.Author, Entry: res.Entry, Proposal: res.Proposal})
		}
		return g.ui.print(revokedView(res))
	})
	if errors.Is(err, api.ErrKeeperAbsent) {
		return &nameError{err, "to revoke without it, stop your CI jobs, start your own node, and add --keeper none"}
	}
	return err
}

// confirmRevoke prints who will see the revocation and which tags it ends, and asks a user at a terminal to confirm it.
// It does not ask with --yes, in a script, or for a proposal, which revokes nothing yet.
func (g *global) confirmRevoke(ctx context.Context, c *api.Client, req api.RevokeRequest) error {
	a, err := g.announceAudience(ctx, c)
	if err != nil {
		return err
	}
	g.noteEndingTags(ctx, c, req)
	if g.yes || req.Way.Propose || !isInteractive() || g.isScripted() {
		return nil
	}
	what := req.Target
	if req.Key != "" {
		what = fmt.Sprintf("everything that key %s signed after entry %d", req.Key, req.LastValid)
	}
	g.ui.note("Nodes reject what you revoke, and you cannot delete a revocation.")
	return a.ask("Revoke "+sanitize(what)+"?", errAudienceDeclined)
}

// noteEndingTags names the tags that end if req revokes a digest. A failure to list them must not stop a revocation.
func (g *global) noteEndingTags(ctx context.Context, c *api.Client, req api.RevokeRequest) {
	afterName := req.Target[strings.LastIndex(req.Target, "@")+1:]
	if _, isDigest := image.MeantDigest(afterName); !isDigest {
		return
	}
	req.DryRun = true
	switch preview, err := c.Revoke(ctx, req); {
	case err != nil:
		g.ui.note("Cannot list the tags that end with this digest: %s.", oneLine(explainUnsupported(ctx, c, err).Error()))
	case preview.EndingTags != "":
		g.ui.note("These tags end with the digest: %s.", sanitize(strings.ReplaceAll(preview.EndingTags, ",", ", ")))
	}
}

// noteEnded warns if revoking a tag also ends pulls by digest.
func (g *global) noteEnded(r api.Revoked) {
	if r.Ended == "" {
		return
	}
	g.ui.note("Pinned digests end too: nodes refuse this tag's images that have no other valid tag, such as")
	fmt.Fprintln(g.ui.err, "  "+sanitize(r.Ended)) // a note would wrap it
}

// noteStillValid warns if the image of a revoked tag has other valid releases.
func (g *global) noteStillValid(r api.Revoked) {
	if r.ValidDigest == "" {
		return
	}
	how := "by its digest, because of an earlier release"
	if r.ValidTags != "" {
		how = "as " + strings.ReplaceAll(r.ValidTags, ",", ", ")
	}
	g.ui.note("The same image stays valid %s. To revoke it under all names, for good:", how)
	g.ui.noteCommand("dockchain revoke " + r.ValidDigest)
}

func revokedView(r api.Revoked) view {
	line := fmt.Sprintf("revoked %s in entry %d", r.What, r.Entry)
	if r.Existed {
		line = fmt.Sprintf("%s was revoked already, in entry %d", r.What, r.Entry)
	}
	return view{value: r, names: []string{r.What}, lines: []string{line}}
}
