package diagnosis

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/health"
	"github.com/dockchains/dockchain/node/api"
)

// Suggested fixes for problems caused by a cloned data directory: a frozen log (ThawFix), and two nodes signing with
// the same keys (CopyFix). "dockchain status" prints them too.
const (
	ThawFix = "run dockchain author recover on the one machine that should continue; " +
		"others with these keys need nothing, they follow by themselves"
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

// NewAuthorFix is the last resort for an author who cannot sign.
const NewAuthorFix = "to start with a new author, choose another directory with --home DIR"

// signing checks that this node can sign its author's log.
func signing(f Facts) found {
	s := f.Status
	if f.Author == nil || slices.ContainsFunc(s.Copies, func(c api.Copy) bool { return c.Decided }) {
		return nil // a clone that has changed the keys needs no second recovery
	}
	if s.Restored != "" && f.Author.Frozen == "" && !s.Replaced {
		state := "restored from a backup"
		if s.Lost != "" {
			state = "recovering from damage"
		}
		return found{warn(state+", and does not sign yet", s.Restored, RestoredFix)}
	}
	return found{keyProblem(s.Home, *f.Author)}
}

func keyProblem(home string, a api.AuthorStatus) *health.Problem {
	next, signing := filepath.Join(home, "author", "next.key"), filepath.Join(home, "author", "signing.key")
	_, missing := os.Stat(next)
	_, lost := os.Stat(signing)
	const frozen = "the log of your author is frozen: nobody accepts new entries from it"
	forked := a.Frozen + " were signed with your keys, probably because two copies of the data directory were used"
	switch {
	case a.Frozen != "" && a.Thaws && missing != nil:
		return fail(frozen, forked, "put "+next+" back, because the repair needs this key; then "+ThawFix)
	case a.Frozen != "" && a.Thaws:
		return fail(frozen, forked, ThawFix)
	case a.Frozen != "":
		return fail(frozen+", and this cannot be repaired", a.Frozen,
			"dockchain ledger log me shows the proof; "+NewAuthorFix)
	case a.Retired:
		return warn("your author is retired", "its log says so", NewAuthorFix)
	case !a.CanSign && a.Threshold == 1 && missing == nil && errors.Is(lost, fs.ErrNotExist):
		return fail("the key that signs for your author is lost", signing+" does not exist",
			"put it back, or continue with the next key: dockchain author rotate")
	case !a.CanSign && a.Threshold == 1:
		return fail(KeysReplaced,
			"the keys were changed on another machine, which has a copy of this data directory",
			ReplacedFix+"; "+NewAuthorFix)
	case !a.CanSign:
		return warn("the keys here are not enough to sign for your author",
			fmt.Sprintf("%d of %d keys must sign together", a.Threshold, len(a.Keys)), "dockchain author sign --help")
	case a.QuotaWarning != "":
		return warn("the log of your author is getting too long", a.QuotaWarning,
			"ask your users to run dockchain alias add, or move to a new author: dockchain transfer --help")
	}
	return nil
}

// copies reports other nodes that run with a copy of this node's keys.
func copies(f Facts) (all found) {
	for _, c := range f.Status.Copies {
		cause := "it runs with a copy of this data directory, at " + c.Where()
		switch {
		case c.Decided:
			all = append(all, fail(KeysReplaced, cause+"; the keys were changed there", ReplacedFix))
		case c.Signs && c.Peer == "":
			all = append(all, fail("another node signs with your keys, but only one may", cause, CopyFix+". "+cloneFix))
		case c.Signs:
			all = append(all, fail("another node signs with your keys, but only one may", cause, CopyFix))
		case c.Peer != "":
			all = append(all, warn("another node runs with a backup of your keys, but does not sign yet", cause,
				BackupFix))
		default:
			all = append(all, warn("another node has the same peer id, so peers confuse the two",
				cause, "stop it, remove peer.key from its data directory, and start it again"))
		}
	}
	return all
}
