package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/keyadvice"
)

// signAgainFlag is the flag --sign-again, which selects among the protective entries that a change of keys voids.
type signAgainFlag struct {
	value   string
	entries []uint64 // set by parse; nil for all
}

func (f *signAgainFlag) addFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.value, "sign-again", "",
		"protective `entries` to sign again: all, none, or numbers such as 4,7 (default: ask, or all)")
}

func (f *signAgainFlag) parse(cmd *cobra.Command) error {
	switch f.value {
	case "", "all":
		return nil
	case "none":
		f.entries = []uint64{}
		return nil
	}
	for word := range strings.SplitSeq(f.value, ",") {
		index, err := strconv.ParseUint(strings.TrimSpace(word), 10, 64)
		if err != nil {
			err = fmt.Errorf("--sign-again %q: use all, none, or numbers such as 4,7", f.value)
			return &usageError{err: err, command: cmd.CommandPath()}
		}
		f.entries = append(f.entries, index)
	}
	return nil
}

// checkUnset refuses the flag for a proposal, which has only one entry.
func (f *signAgainFlag) checkUnset(cmd *cobra.Command) error {
	if f.value == "" {
		return nil
	}
	return &usageError{err: errors.New("a proposal cannot --sign-again"), command: cmd.CommandPath()}
}

// askSignAgain previews the key recovery req, which invalidates recent log entries. For each such entry that protects
// users, such as a revocation, it asks whether to sign it again with the new keys. It returns the chosen log indexes.
// If there is nothing to ask about, it returns nil, which the node reads as "sign all again".
func askSignAgain(ctx context.Context, c *api.Client, req api.RecoverRequest) (*[]uint64, error) {
	req.DryRun = true
	preview, err := c.RecoverKeys(ctx, req)
	if err != nil || len(preview.Protective) == 0 {
		return nil, err
	}
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("cannot ask you, so choose with --sign-again: %w", err)
	}
	defer tty.Close()
	defer context.AfterFunc(ctx, func() { _ = tty.Close() })() // Ctrl-C ends the read
	chosen, err := promptSignAgain(tty, tty, preview.Protective)
	return &chosen, err
}

// promptSignAgain asks the user, for each log entry that a key recovery is about to invalidate, whether to sign it
// again with the new keys. It returns the log indexes of the chosen entries.
func promptSignAgain(in io.Reader, out io.Writer, entries []api.LogEntry) ([]uint64, error) {
	fmt.Fprintln(out, "These protective entries become void. Sign yours again, but not a thief's.")
	for _, e := range entries {
		fmt.Fprintln(out, "  "+sanitize(protectiveText(e)))
	}
	chosen := []uint64{}
	for answers := bufio.NewScanner(in); len(entries) > 0; {
		fmt.Fprintf(out, "Sign entry %d again? [Y/n] ", entries[0].Index)
		if !answers.Scan() {
			return nil, errors.New("no answer, so nothing was changed")
		}
		switch strings.ToLower(typed.Word(answers.Text())) {
		case "", "y", "yes":
			chosen, entries = append(chosen, entries[0].Index), entries[1:]
		case "n", "no":
			entries = entries[1:]
		}
	}
	return chosen, nil
}

func protectiveText(e api.LogEntry) string {
	if e.Type == "revoke" {
		return fmt.Sprintf("entry %d, revokes %s", e.Index, e.About)
	}
	return fmt.Sprintf("entry %d, %s", e.Index, e.About)
}

// keyChangeAdvice returns the lines that end the output of a change of keys: what earlier copies of the data
// directory can still do, how to stop that, and what needs the new keys.
func (g *global) keyChangeAdvice(ctx context.Context, c *api.Client) []string {
	networks, _ := c.Networks(ctx) // the keys have changed, so a failure only shortens the advice
	var lines []string
	for _, n := range networks {
		switch isChanged := n.Name == g.network || (g.network == "" && n.First); {
		case !isChanged:
			lines = append(lines, "your author in "+n.Name+" has its own keys; to change them: "+
				g.commandLine("author rotate --network "+n.Name))
		case n.May == "invite":
			lines = append(lines, "your member key is new too: members of "+n.Name+
				" refuse earlier copies as soon as they hear of it")
		case n.Private:
			lines = append(lines, "your invitation to "+n.Name+
				" is the same: if a lost machine has it, ask the founder to remove you and invite you again")
		}
	}
	return append(lines, g.ciKeysEnd(), backupReminder)
}

func (g *global) ciKeysEnd() string {
	return keyadvice.CIKeysEnd + g.commandLine("author ci-key")
}

// noteProposalLimits warns that changing the author's keys with --propose appends only one log entry. Old copies of
// the data directory therefore contain the new signing key, and the key that admits this node to a private network is
// not replaced. If change.VoidFrom is not 0, it invalidates the log entries from that index on. The warning then
// lists those that must be proposed again, such as revocations.
func (g *global) noteProposalLimits(ctx context.Context, c *api.Client, change api.KeyChange) error {
	g.ui.note("Earlier copies of this data directory have the key that takes over. " +
		"If one is lost, rotate once more. A proposal does not replace a member key.")
	g.ui.note("Once it is appended, earlier keys for CI can no longer sign.")
	if change.VoidFrom == 0 {
		return nil
	}
	req := api.RecoverRequest{VoidFrom: &change.VoidFrom, WithoutMissing: change.WithoutMissing, DryRun: true}
	preview, err := c.RecoverKeys(ctx, req)
	for _, e := range preview.Protective {
		g.ui.note("This voids %s. If that entry is yours, propose it again afterwards.", sanitize(protectiveText(e)))
	}
	g.noteMovedTags(preview.MovedBack)
	return err
}
