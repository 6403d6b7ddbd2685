package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newAuthorCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:        "author",
		SuggestFor: []string{"key", "keys", "id", "whoami"},
		Short:      "Manage the keys and names of an author",
		Long: `Show and change the keys of an author.

Your author has two keys in the directory author/ of the data directory. signing.key signs
releases. next.key is used only to replace the keys. Each log commits to its next key in advance,
so a stolen signing key cannot replace the keys. Keep a copy of next.key elsewhere. You can keep
it only there, if you put it back for the commands that need it. The author's id never changes.

Opening a new data directory, for example with dockchain run, creates its author. dockchain author
create does the same and nothing else.

Several people can be one author, each with their own key. Create a key with key, propose the
author with create --key-of and --threshold, propose changes with --propose, sign them with sign,
and add them with dockchain ledger append.`,
		Example: `  dockchain author create
  dockchain author show
  dockchain author claim alice.example
  dockchain author rotate
  dockchain author recover --void-from 12`,
	}, newAuthorCreateCommand(g), newAuthorShowCommand(g), newAuthorClaimCommand(g), newReaderKeyCommand(g),
		newAuthorKeyCommand(g), newAuthorSignCommand(g), newAuthorRotateCommand(g), newAuthorRecoverCommand(g),
		newAuthorRetireCommand(g), newAuthorCIKeyCommand(g))
}

func newAuthorShowCommand(g *global) command {
	var asPEM bool
	cmd := &cobra.Command{
		Use:   "show [AUTHOR]",
		Short: "Show the keys of an author, by default yours",
		Long: `Show the keys of an author, by default yours.

Tools for transparency logs need the verifier key (C2SP vkey) to check the author's log and the
proofs of dockchain ledger prove --format tlog. --pem prints the keys for cosign and other
sigstore tools, which read the bundles of --format sigstore.`,
		Example: `  dockchain author show
  dockchain author show alice -o json
  dockchain author show alice --pem > alice.pub`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := "me"
			if len(args) > 0 {
				name = args[0]
			}
			show := authorView
			if asPEM {
				show = pemView
			}
			return runAuthorAs(cmd.Context(), g, "showing the author "+name, show, func(ctx context.Context, c *api.Client) (api.AuthorStatus, error) {
				return c.Author(ctx, name)
			})
		},
	}
	cmd.Flags().BoolVar(&asPEM, "pem", false, "print only the keys, in PEM")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:    []nameKind{shortAuthor},
		ids:     idLookup{args: firstArg},
		spinner: true,
	})
}

func newAuthorRotateCommand(g *global) command {
	var s multisigFlags
	var signAgain signAgainFlag
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace your keys with new ones",
		Long: `Replace your signing key and your next key with new ones, which no backup, copy or lost machine
has. If you founded the private network, your member key is replaced too. Earlier signatures
remain valid. If this is interrupted, either all keys have changed or none.

All keys for CI end. Give each job and gateway a new one from dockchain author ci-key.

If another node signs with a copy of your keys, run this on the node that should continue. Never
do this on both nodes: neither change would count, and the log would be frozen for good.

If both have signed, the log is frozen. rotate unfreezes it and keeps your entries, and the other
history becomes void. Its revocations and removals are signed again, as in dockchain author recover:
on a terminal the command asks about each, and in scripts it signs all, unless you use --sign-again.

With --key-of and --threshold, several people are the author from then on. The new keys are your
next key and theirs, and they sign the proposal.`,
		Example: `  dockchain author rotate
  dockchain author rotate --key-of bob.pub --threshold 2 --propose rotate.proposal`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asked, err := s.enabled(cmd); asked || err != nil {
				return g.proposeKeys(cmd.Context(), s, api.KeyChange{}, cmp.Or(err, signAgain.checkUnset(cmd)))
			}
			if err := signAgain.parse(cmd); err != nil {
				return err
			}
			return runRotate(cmd.Context(), g, signAgain)
		},
	}
	s.addFlags(cmd)
	signAgain.addFlag(cmd)
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		spinner:     true,
		changesKeys: true,
	})
}

func runRotate(ctx context.Context, g *global, signAgain signAgainFlag) error {
	return g.withData(ctx, func(c *api.Client) error {
		if err := g.confirmAudience(ctx, c, api.Way{}); err != nil {
			return err
		}
		status, err := c.Status(ctx)
		if err != nil {
			return fmt.Errorf("changing keys: %w", err)
		}
		v, err := g.rotateKeys(ctx, c, signAgain, status.Copies)
		if err != nil {
			return fmt.Errorf("changing keys: %w", err)
		}
		for _, other := range status.Copies {
			if other.Signs || other.Peer != "" {
				v.lines = append(v.lines, "the node at "+other.Addr+" can no longer sign")
			}
			if sharesPeerID(other) {
				v.lines = append(v.lines, newPeerIDHint)
			}
		}
		v.lines = append(v.lines, g.keyChangeAdvice(ctx, c)...)
		return g.ui.print(v)
	})
}

// rotateKeys replaces the keys. If that voids entries of another history, the user must choose among them and see the
// outcome. The rotation is then a recovery that keeps all entries of this node's log.
func (g *global) rotateKeys(ctx context.Context, c *api.Client, signAgain signAgainFlag, copies []api.Copy) (view, error) {
	preview, err := c.RecoverKeys(ctx, api.RecoverRequest{VoidFrom: new(uint64(math.MaxUint64)), DryRun: true})
	if err != nil {
		return view{}, err
	}
	if len(preview.Protective)+len(preview.MovedBack)+len(signAgain.entries) == 0 {
		a, err := c.RotateKeys(ctx)
		return authorView(a), err
	}
	req := api.RecoverRequest{VoidFrom: &preview.Size, Alone: slices.ContainsFunc(copies, sharesPeerID)}
	return g.recoverKeys(ctx, c, req, signAgain)
}

func sharesPeerID(c api.Copy) bool { return c.Peer == "" }

// newPeerIDHint is printed after a key rotation if a cloned node is still using this node's peer id.
const newPeerIDHint = "restart this node: it then gets a peer id of its own"

// proposeKeys writes a log entry that changes the author's keys to the --propose file, for the other key holders to
// sign. It takes the threshold and holders of req from s. If err is not nil, proposeKeys only returns it.
func (g *global) proposeKeys(ctx context.Context, s multisigFlags, req api.KeyChange, err error) error {
	if err != nil {
		return err
	}
	holders, err := s.holders()
	if err != nil {
		return err
	}
	req.Threshold, req.Holders = s.threshold, holders
	return g.appendOrPropose(ctx, s.proposeFlag, "changing keys", func(ctx context.Context, c *api.Client) (api.Said, error) {
		said, err := c.ProposeKeys(ctx, req)
		if err != nil {
			return said, err
		}
		return said, g.noteProposalLimits(ctx, c, req)
	})
}

func newAuthorRetireCommand(g *global) command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "retire --yes",
		Short: "Close your log for good",
		Long: `Close your log for good. You can publish nothing more under your author id. Published images
remain valid, and this node keeps serving them. If the log is frozen and its other history has
revocations or removals, run dockchain author recover first.`,
		Example: `  dockchain author retire --yes`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !yes {
				return &usageError{err: errors.New("this cannot be undone: confirm with --yes"), command: cmd.CommandPath()}
			}
			return runAuthor(cmd.Context(), g, "closing the log", func(ctx context.Context, c *api.Client) (api.AuthorStatus, error) {
				if err := g.confirmAudience(ctx, c, api.Way{}); err != nil {
					return api.AuthorStatus{}, err
				}
				return c.RetireAuthor(ctx)
			})
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{spinner: true, changesKeys: true})
}

func runAuthor(ctx context.Context, g *global, what string, do func(context.Context, *api.Client) (api.AuthorStatus, error)) error {
	return runAuthorAs(ctx, g, what, authorView, do)
}

func runAuthorAs(
	ctx context.Context,
	g *global,
	what string,
	show func(api.AuthorStatus) view,
	do func(context.Context, *api.Client) (api.AuthorStatus, error),
) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := do(ctx, c)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		return g.ui.print(show(res))
	})
}

func authorView(a api.AuthorStatus) view {
	v := view{value: a, names: []string{a.Author}, lines: nameLines(a.Names)}
	add := func(name, value string) { v.rows = append(v.rows, []string{name, value}) }
	add("author", a.Author)
	for _, k := range a.Keys {
		add("key", k)
	}
	for _, k := range a.VerifierKeys {
		add("verifier key", k)
	}
	add("must sign", fmt.Sprintf("%d of %d", a.Threshold, len(a.Keys)))
	for _, k := range a.Next {
		add("next key", k)
	}
	if len(a.Next) > 0 {
		add("must change", fmt.Sprintf("%d of %d", a.NextThreshold, len(a.Next)))
	}
	add("entries", fmt.Sprint(a.Size))
	add("work", plural(a.Work, "bit"))
	if a.Vouches > 0 {
		add("vouches", plural(a.Vouches, "trusted author"))
	}
	if a.QuotaWarning != "" {
		add("warning", a.QuotaWarning)
	}
	if a.KeyWarning != "" {
		add("warning", a.KeyWarning)
	}
	if a.Room > 0 {
		add("room here", fmt.Sprintf("%s of %s used", units.Bytes(a.Used), units.Bytes(a.Room)))
	} else {
		add("room here", "no limit")
	}
	add("signs here", yesNo(a.CanSign))
	for _, k := range a.RevokedKeys {
		add("revoked key", fmt.Sprintf("%s  by entry %d, good up to entry %d", k.Key, k.Entry, k.LastValid))
	}
	for _, w := range a.Vouchers {
		add("vouched for by", voucherText(w))
	}
	for _, w := range a.VouchesFor {
		add("vouches for", voucherText(w))
	}
	if a.Retired {
		v.lines = append(v.lines, "retired: the log has ended")
	}
	if a.Frozen != "" {
		v.lines = append(v.lines, "frozen: "+a.Frozen)
	}
	return v
}
