package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newAuthorRecoverCommand(g *global) command {
	var voidFrom uint64
	var signAgain signAgainFlag
	var req api.RecoverRequest
	var s multisigFlags
	cmd := &cobra.Command{
		Use:   "recover [--void-from ENTRY]",
		Short: "Replace stolen keys, and revoke what they signed",
		Long: `Replace the keys as dockchain author rotate does, and revoke every entry of your log from ENTRY
on. Use this if somebody stole signing.key. dockchain ledger log me lists the entries. Entries
before the last change of keys cannot be revoked. All keys for CI end, so make new ones afterwards.

Protective entries among them are signed again in the same step: revocations, removals of members,
closed threads, and ended vouches and names. A thief may have signed some, so on a terminal the
command asks about each. In scripts it signs them all, unless you choose with --sign-again.

If two histories of a log were signed, the log is frozen after the last entry that both have.
recover unfreezes it on every node: the history that next.key signs counts, and the other is void.
Without --void-from, your own entries after the common ones are also revoked, because nobody can
tell who signed them. They are listed, and you have to publish them again. To keep entries that
are yours, name the first one to revoke, or the number of entries to revoke none.
Revocations and removals in the other history are offered too, with numbers such as 1003 for its
entry 3.

A tag that either history had moved goes back to its earlier image. The command names each such tag,
with both digests and the command that publishes it again.

Replace the keys in one place only. Two changes cancel each other, and the log is frozen for good.

Use --alone if another node runs with a copy of this data directory and cannot be stopped. Restart
this node afterwards: it gets a new peer id, by which others tell the two apart. Nothing is
revoked, unless the log is frozen or you add --void-from.`,
		Example: `  dockchain author recover --void-from 12
  dockchain author recover
  dockchain author recover --without-missing
  dockchain author recover --alone`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asked, err := s.enabled(cmd); asked || err != nil {
				if err == nil && voidFrom == 0 {
					err = &usageError{err: errors.New("--void-from ENTRY is missing: the first entry to revoke"), command: cmd.CommandPath()}
				}
				change := api.KeyChange{VoidFrom: voidFrom, WithoutMissing: req.WithoutMissing}
				return g.proposeKeys(cmd.Context(), s, change, cmp.Or(err, signAgain.checkUnset(cmd)))
			}
			if cmd.Flags().Changed("void-from") {
				req.VoidFrom = &voidFrom
			}
			if err := signAgain.parse(cmd); err != nil {
				return err
			}
			return runAuthorRecover(cmd.Context(), g, req, signAgain)
		},
	}
	s.addFlags(cmd)
	cmd.Flags().Uint64Var(&voidFrom, "void-from", 0, "the first `entry` to revoke")
	cmd.Flags().BoolVar(&req.WithoutMissing, "without-missing", false, "continue without entries that others have seen and nobody returns")
	cmd.Flags().BoolVar(&req.Alone, "alone", false, "lock out a running copy of this data directory")
	signAgain.addFlag(cmd)
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		spinner:     true,
		changesKeys: true,
	})
}

func runAuthorRecover(ctx context.Context, g *global, req api.RecoverRequest, signAgain signAgainFlag) error {
	return g.withData(ctx, func(c *api.Client) error {
		if err := g.confirmAudience(ctx, c, api.Way{}); err != nil {
			return err
		}
		v, err := g.recoverKeys(ctx, c, req, signAgain)
		if err != nil {
			return fmt.Errorf("recovering keys: %w", err)
		}
		if req.Alone {
			v.lines = append(v.lines, "copies of this data directory can no longer sign; restart the node: it then gets a peer id of its own")
		}
		v.lines = append(v.lines, g.keyChangeAdvice(ctx, c)...)
		return g.ui.print(v)
	})
}

// recoverKeys runs req with the protective entries that the user chooses. The view lists what that has changed.
func (g *global) recoverKeys(
	ctx context.Context, c *api.Client, req api.RecoverRequest, signAgain signAgainFlag,
) (_ view, err error) {
	switch {
	case signAgain.entries != nil:
		req.SignAgain = &signAgain.entries
	case signAgain.value == "" && !g.yes && isTerminal(os.Stdin) && !g.isScripted():
		if req.SignAgain, err = askSignAgain(ctx, c, req); err != nil {
			return view{}, err
		}
	}
	res, err := c.RecoverKeys(ctx, req)
	if err != nil {
		return view{}, err
	}
	v := recoveredView(res)
	if g.ui.isTable() {
		v.lines = append(v.lines, g.movedTagLines(res.MovedBack)...)
	} else {
		g.noteMovedTags(res.MovedBack)
	}
	return v, nil
}

func recoveredView(r api.Recovered) view {
	v := authorView(r.AuthorStatus)
	v.value = r
	dropped := slices.DeleteFunc(slices.Clone(r.Dropped), func(e api.LogEntry) bool {
		isSame := func(p api.LogEntry) bool { return p.Index == e.Index }
		return slices.Contains(r.SignedAgain, e.Index) || slices.ContainsFunc(r.Protective, isSame)
	})
	for _, e := range dropped {
		v.lines = append(v.lines, fmt.Sprintf("taken back: entry %d, %s", e.Index, e.About))
	}
	if len(dropped) > 0 {
		v.lines = append(v.lines, "publish these again if you want to keep them")
	}
	for _, e := range r.Protective {
		outcome := "no longer in force: "
		if slices.Contains(r.SignedAgain, e.Index) {
			outcome = "signed again: "
		}
		v.lines = append(v.lines, outcome+protectiveText(e))
	}
	return v
}

// movedTagLines names the tags that a recovery moves back, each with the command that undoes that.
func (g *global) movedTagLines(all []api.MovedTag) (lines []string) {
	for _, t := range all {
		where, source, explanation := "", "blobs:"+t.From, ""
		if t.OtherHistory {
			where = " (in the other history, which may be a thief's)"
		}
		if !t.Local {
			source, explanation = "SOURCE", "; this node lacks the image, so SOURCE is your own copy"
		}
		lines = append(lines,
			fmt.Sprintf("moved back: %s from %s%s to %s", t.Ref, t.From, where, t.To),
			"  if that release was yours, publish it again"+explanation+":",
			"  dockchain publish "+source+" --as "+t.Ref)
		if t.WasRevoked {
			lines = append(lines, "  the earlier release was revoked, so pulls of this tag fail until you publish it again")
		}
	}
	return lines
}

// noteMovedTags prints movedTagLines on standard error.
func (g *global) noteMovedTags(all []api.MovedTag) {
	for _, line := range g.movedTagLines(all) {
		fmt.Fprintln(g.ui.err, sanitize(line)) // a note would wrap the command
	}
}
