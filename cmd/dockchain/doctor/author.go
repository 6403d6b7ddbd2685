package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// Suggested fixes for problems caused by a cloned data directory: a frozen log (ThawFix), and two nodes signing with
// the same keys (CopyFix). "dockchain status" prints them too.
const (
	ThawFix = "run dockchain author recover on the one machine that should continue; others with these keys need nothing, they follow by themselves"
	CopyFix = "run dockchain author rotate on the machine that should continue, and the other can no longer sign; " +
		"or stop the other one. To publish from two machines, give each its own data directory: " +
		"dockchain author key --help"
)

// Suggested fixes after a restore from backup: for the restored node (RestoredFix), and for the original node if it is
// still running (BackupFix).
const (
	RestoredFix = "leave the node running: it asks others by itself (dockchain peers shows them); " +
		"if nobody else has your log, use dockchain restore --nobody-else"
	BackupFix = "if it should replace this node, stop this one; if not, run dockchain author rotate here, and it can never sign"
)

// ReplacedFix is the suggested fix for a node that can no longer sign, because another machine with a copy of its data
// directory rotated the author's keys.
const ReplacedFix = "publish there; if this machine should replace it, stop both nodes and copy the author/ directory from there"

// KeysReplaced is the problem text for a node whose keys were rotated on another machine.
const KeysReplaced = "the keys here can no longer sign for your author"

// cloneFix is for clones that keep their peer ID, because a membership or a signature depends on it.
const cloneFix = "The two also share a peer id: stop the clone, and delete its peer.key and witness.key. " +
	"In a private network, give it an empty data directory and its own invitation"

const newAuthorFix = "to start with a new author, choose another directory with --home DIR"

// checkAuthor checks that this node can sign its author's log, and that no other node uses the same keys.
func checkAuthor(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	a, err := p.Node.Author(ctx, "me")
	if err != nil {
		return fail("author", "cannot read the state of your author", err.Error(), "dockchain author")
	}
	s, err := p.Node.Status(ctx)
	if err != nil {
		return authorLine(p, a) // checkStore reports the error
	}
	if slices.ContainsFunc(s.Copies, func(c api.Copy) bool { return c.Decided }) {
		return copyLines(s.Copies) // a clone already changed the keys; do not suggest a second recovery
	}
	if s.Restored != "" && a.Frozen == "" && !s.Replaced {
		state := "restored from a backup"
		if s.Lost != "" {
			state = "recovering from damage"
		}
		return append(warn("author", state+", and does not sign yet", s.Restored, RestoredFix), copyLines(s.Copies)...)
	}
	return append(authorLine(p, a), copyLines(s.Copies)...)
}

func authorLine(p *Patient, a api.AuthorStatus) []Line {
	next, signing := filepath.Join(p.Home, "author", "next.key"), filepath.Join(p.Home, "author", "signing.key")
	_, missing := os.Stat(next)
	_, lost := os.Stat(signing)
	const frozen = "the log of your author is frozen: nobody accepts new entries from it"
	switch {
	case a.Frozen != "" && a.Thaws && missing != nil:
		return fail("author", frozen, a.Frozen+" were signed with your keys, "+
			"probably because two copies of the data directory were used",
			"put "+next+" back, because the repair needs this key; then "+ThawFix)
	case a.Frozen != "" && a.Thaws:
		return fail("author", frozen, a.Frozen+" were signed with your keys, probably because two copies of the data directory were used", ThawFix)
	case a.Frozen != "":
		return fail("author", frozen+", and this cannot be repaired", a.Frozen, "dockchain ledger log me shows the proof; "+newAuthorFix)
	case a.Retired:
		return warn("author", "your author is retired", "its log says so", newAuthorFix)
	case !a.CanSign && a.Threshold == 1 && missing == nil && errors.Is(lost, fs.ErrNotExist):
		return fail("author", "the key that signs for your author is lost", signing+" does not exist",
			"put it back, or continue with the next key: dockchain author rotate")
	case !a.CanSign && a.Threshold == 1:
		return fail("author", KeysReplaced, "the keys were changed on another machine, which has a copy of this data directory", ReplacedFix+"; "+newAuthorFix)
	case !a.CanSign:
		return warn("author", "the keys here are not enough to sign for your author",
			fmt.Sprintf("%d of %d keys must sign together", a.Threshold, len(a.Keys)), "dockchain author sign --help")
	case a.QuotaWarning != "":
		return warn("author", "the log of your author is getting too long", a.QuotaWarning,
			"ask your users to run dockchain alias add, or move to a new author: dockchain transfer --help")
	}
	return ok("author", fmt.Sprintf("%s, %s", a.Author, formatEntryCount(a.Size)))
}

func formatEntryCount(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return fmt.Sprintf("%d entries", n)
}

// copyLines reports other nodes that run with a copy of this node's keys.
func copyLines(copies []api.Copy) []Line {
	var lines []Line
	for _, c := range copies {
		cause := "it runs with a copy of this data directory, at " + c.Where()
		switch {
		case c.Decided:
			lines = append(lines, fail("copies", KeysReplaced, cause+"; the keys were changed there", ReplacedFix)...)
		case c.Signs && c.Peer == "":
			lines = append(lines, fail("copies", "another node signs with your keys, but only one may", cause, CopyFix+". "+cloneFix)...)
		case c.Signs:
			lines = append(lines, fail("copies", "another node signs with your keys, but only one may", cause, CopyFix)...)
		case c.Peer != "":
			lines = append(lines, warn("copies", "another node runs with a backup of your keys, but does not sign yet", cause, BackupFix)...)
		default:
			lines = append(lines, warn("copies", "another node has the same peer id, so peers confuse the two",
				cause, "stop it, remove peer.key from its data directory, and start it again")...)
		}
	}
	return lines
}
