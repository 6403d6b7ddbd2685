package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
)

// proposeFlag is the --propose flag, which writes a log entry to a file for several people to sign.
type proposeFlag struct {
	file string
	cmd  *cobra.Command
}

func (p *proposeFlag) addFlag(cmd *cobra.Command) {
	p.cmd = cmd
	cmd.Flags().StringVar(&p.file, "propose", "", "`file`: new file for a proposal that others sign; changes nothing yet")
	_ = cmd.MarkFlagFilename("propose")
}

func (p proposeFlag) mode() api.Way {
	way := api.Way{Propose: p.file != ""}
	if p.cmd != nil {
		way.Keeper, _ = p.cmd.Flags().GetString("keeper")
	}
	return way
}

// appendOrPropose tells the user who will be able to read a new log entry, asks for confirmation if needed, and calls
// do to create the entry. It prints the appended entry or, with --propose, saves it to a file for others to sign. The
// what argument, such as "changing keys", prefixes errors.
func (g *global) appendOrPropose(ctx context.Context, p proposeFlag, what string, do func(context.Context, *api.Client) (api.Said, error)) error {
	return g.withData(ctx, func(c *api.Client) error {
		if err := g.confirmAudience(ctx, c, p.mode()); err != nil {
			return err
		}
		res, err := do(ctx, c)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		if res.Proposal != "" {
			return g.saveProposal(p, res)
		}
		return g.ui.print(statementView(res))
	})
}

// write saves a log entry that still needs other people's signatures to the --propose file, which must not exist yet.
func (p proposeFlag) write(s api.Said) error {
	f, err := os.OpenFile(p.file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err == nil {
		_, err = io.WriteString(f, s.Proposal)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("writing the proposal: %w", err)
	}
	return nil
}

// saveProposal writes a partly signed log entry to the --propose file, and prints how to get the remaining signatures.
func (g *global) saveProposal(p proposeFlag, s api.Said) error {
	if err := p.write(s); err != nil {
		return err
	}
	return g.ui.print(view{value: s, names: []string{p.file}, lines: []string{
		fmt.Sprintf("proposed entry %d, %s: %s", s.Entry, s.Type, oneLine(s.What)),
		"for the others to sign it: dockchain author sign " + p.file + " --key FILE",
	}})
}

func newAuthorKeyCommand(g *global) command {
	var after string
	cmd := &cobra.Command{
		Use:   "key NAME",
		Short: "Create your key for an author of several people",
		Long: `Create your key for an author of several people. NAME.key signs, NAME.next.key takes over
at the next change of keys, and NAME.pub is for the others. Keep the two keys secret; other users
must not be able to read them. This needs no node.

Before a change of keys, create new ones with --after. Their first key is the next key of the
previous ones.`,
		Example: `  dockchain author key bob
  dockchain author key bob2 --after bob`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			value, err := authorkeys.MakeHolder(args[0], after)
			if err != nil {
				return fmt.Errorf("creating keys: %w", err)
			}
			return g.ui.print(view{value: value, names: []string{args[0] + ".pub"}, lines: []string{
				"made " + args[0] + ".key and " + args[0] + ".next.key; give " + args[0] + ".pub to the others",
			}})
		},
	}
	cmd.Flags().StringVar(&after, "after", "", "`name`: existing key to continue from")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{args: []nameKind{notAName}, spinner: true})
}

func newAuthorSignCommand(g *global) command {
	var keys []string
	cmd := &cobra.Command{
		Use:   "sign FILE",
		Short: "Review a proposal and sign it with your key",
		Long: `Review a proposal and, with --key, sign it. People first sign the entry, until there are enough
signatures, and then the checkpoint of the log that includes it. Some signers therefore get FILE a
second time. This needs no node and no network.

The command checks that the proposal continues the author's signed log, and checks every signature
so far. Read the proposal before you sign it.`,
		Example: `  dockchain author sign release.proposal
  dockchain author sign release.proposal --key bob.key`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			res, err := authorkeys.SignProposal(args[0], keys)
			if err != nil {
				return fmt.Errorf("signing %s: %w", args[0], err)
			}
			return g.ui.print(signedView(res))
		},
	}
	cmd.Flags().StringArrayVar(&keys, "key", nil, "`file`: key to sign with; repeatable")
	_ = cmd.MarkFlagFilename("key")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{notAName},
		complete: offerFiles,
		spinner:  true,
	})
}

func signedView(s authorkeys.SignedProposal) view {
	v := view{value: s, names: []string{fmt.Sprint(s.Entry)}}
	v.rows = [][]string{
		{"author", orDash(s.Author)}, {"entry", fmt.Sprint(s.Entry)}, {"type", s.Type}, {"about", oneLine(s.What)},
		{"signed", fmt.Sprintf("%d of %d", len(s.Signed), s.Must)}, {"checkpoint", fmt.Sprintf("%d of %d", len(s.Confirmed), s.Must)},
	}
	for _, k := range s.Keys {
		done := "may sign"
		switch {
		case slices.Contains(s.Confirmed, k):
			done = "signed entry and checkpoint"
		case slices.Contains(s.Signed, k):
			done = "signed the entry"
		}
		v.rows = append(v.rows, []string{"key", k + "  " + done})
	}
	v.lines = []string{nextSignature(s)}
	return v
}

// nextSignature returns a message that tells the user what to do next with s, a log entry that several people must
// sign: collect more signatures, or append it.
func nextSignature(s authorkeys.SignedProposal) string {
	lacks := s.Must - len(s.Confirmed)
	switch {
	case s.Complete:
		return "complete: dockchain ledger append FILE adds it to the log"
	case len(s.Signed) < s.Must:
		return "more signatures are needed"
	case len(s.Confirmed) == 0:
		return "one of the next keys, which the last change of keys announced, must sign too"
	case lacks == 1:
		return "the entry has enough signatures: dockchain ledger append FILE signs the checkpoint with the author's key, and adds it to the log"
	default:
		return fmt.Sprintf("the entry has enough signatures; the checkpoint still needs %d: "+
			"run dockchain author sign FILE --key KEY again, with keys that have not signed it", lacks)
	}
}

func newLedgerAppendCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "append FILE",
		Short: "Add a signed proposal to your author's log",
		Long: `Add a proposal to your author's log after enough people signed it. If a signature is missing, the
key of this data directory signs too. A proposal with a first entry starts the log.`,
		Example: `  dockchain ledger append release.proposal`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := runLedgerAppend(cmd.Context(), g, args[0]); err != nil {
				return fmt.Errorf("appending %s: %w", args[0], err)
			}
			return nil
		},
	}
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		revokes:  true, // a proposal may, and its author decides the network
		args:     []nameKind{notAName},
		complete: offerFiles,
		spinner:  true,
	})
}

func runLedgerAppend(ctx context.Context, g *global, name string) error {
	if g.homeErr != nil {
		return g.homeErr
	}
	proposal, err := authorkeys.LoadProposal(name)
	if err != nil {
		return err
	}
	cfg := node.DefaultConfig()
	cfg.Home = g.home
	if cfg.IsProposed() {
		id, err := cfg.BeginAuthor(proposal)
		if err != nil {
			return err
		}
		return g.withData(ctx, func(c *api.Client) error { // opening the data creates the log
			if _, err := g.announceAudience(ctx, c); err != nil {
				return err
			}
			return g.ui.print(statementView(api.Said{Type: "inception", What: "made " + string(id), Author: string(id)}))
		})
	}
	return g.withData(ctx, func(c *api.Client) error {
		if err := g.confirmAudience(ctx, c, api.Way{}); err != nil {
			return err
		}
		res, err := c.WithKeeper(g.signing.keeper).AppendProposal(ctx, proposal)
		if err != nil {
			return err
		}
		return g.ui.print(statementView(res))
	})
}

// multisigFlags are the flags that configure a multi-signature author: the other key holders and the threshold.
type multisigFlags struct {
	threshold int
	pubs      []string
	proposeFlag
}

func (s *multisigFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().IntVar(&s.threshold, "threshold", 1, "`number`: how many of the keys must sign")
	cmd.Flags().StringArrayVar(&s.pubs, "key-of", nil, "`file`: another person's NAME.pub, from dockchain author key; repeatable")
	s.addFlag(cmd)
}

// enabled reports whether any multi-signature flag is set. It returns a usage error if the flags are inconsistent.
func (s *multisigFlags) enabled(cmd *cobra.Command) (bool, error) {
	asked := s.file != "" || len(s.pubs) > 0 || s.threshold != 1
	if asked && s.file == "" {
		return true, &usageError{err: errors.New("others must sign this: write a proposal for them with --propose FILE"), command: cmd.CommandPath()}
	}
	if s.threshold < 1 || s.threshold > len(s.pubs)+1 {
		return true, &usageError{
			err:     fmt.Errorf("--threshold %d: must be from 1 to %d, the number of keys", s.threshold, len(s.pubs)+1),
			command: cmd.CommandPath(),
		}
	}
	return asked, nil
}

func (s *multisigFlags) holders() ([]string, error) {
	var lines []string
	for _, name := range s.pubs {
		line, err := authorkeys.LoadHolder(name)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", name, err)
		}
		lines = append(lines, line)
	}
	return lines, nil
}
