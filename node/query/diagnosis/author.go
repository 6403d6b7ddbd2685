package diagnosis

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/api/keyadvice"
)

// RestoredFix is the suggested fix for a node that was restored from a backup, and does not sign yet.
const RestoredFix = "leave the node running: it asks others by itself (dockchain peers shows them); " +
	"if nobody else has your log, use dockchain restore --nobody-else"

// KeysReplaced is the problem text for a node whose keys were rotated on another machine.
const KeysReplaced = "the keys here can no longer sign for your author"

// cloneFix is for clones that keep their peer ID, because a membership or a signature depends on it.
const cloneFix = "The two also share a peer id: stop the clone, and delete its peer.key and witness.key. " +
	"In a private network, give it an empty data directory and its own invitation"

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
	return found{keyProblem(f)}
}

func keyProblem(f Facts) *health.Problem {
	a, home, usesCIKey := f.Author, f.Status.Home, f.Status.UsesCIKey
	advice := keyadvice.For(usesCIKey)
	next, signing := filepath.Join(home, "author", "next.key"), filepath.Join(home, "author", "signing.key")
	_, missing := os.Stat(next)
	_, lost := os.Stat(signing)
	const frozen = "the log of your author is frozen: nobody accepts new entries from it"
	forked := a.Frozen + " were signed with your keys, probably because two copies of the data directory were used"
	switch {
	case a.Frozen != "" && a.Thaws && missing != nil && !usesCIKey:
		return fail(frozen, forked, "put "+next+" back, because the repair needs this key; then "+advice.Frozen)
	case a.Frozen != "" && a.Thaws:
		return fail(frozen, forked, advice.Frozen)
	case a.Frozen != "":
		return fail(frozen+", and this cannot be repaired", a.Frozen,
			"dockchain ledger log me shows the proof; "+advice.NewAuthor)
	case a.Retired:
		return warn("your author is retired", "its log says so", advice.NewAuthor)
	case !a.CanSign && a.Threshold == 1 && usesCIKey && !f.Status.Replaced:
		if !f.Running {
			return nil // the key is only given to the node
		}
		return warn("this node cannot sign", "it was started without its key for CI", keyadvice.MissingCIKey)
	case !a.CanSign && a.Threshold == 1 && missing == nil && errors.Is(lost, fs.ErrNotExist):
		return fail("the key that signs for your author is lost", signing+" does not exist",
			"put it back, or continue with the next key: dockchain author rotate")
	case !a.CanSign && a.Threshold == 1:
		return fail(KeysReplaced, advice.ReplacedCause, advice.Replaced+"; "+advice.NewAuthor)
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
	advice := keyadvice.For(f.Status.UsesCIKey)
	for _, c := range f.Status.Copies {
		cause := "it runs with a copy of this data directory, at " + c.Where()
		switch {
		case c.Decided:
			all = append(all, fail(KeysReplaced, cause+"; the keys were changed there", advice.Replaced))
		case c.Signs && c.Peer == "":
			all = append(all, fail("another node signs with your keys, but only one may", cause, advice.Copied+". "+cloneFix))
		case c.Signs:
			all = append(all, fail("another node signs with your keys, but only one may", cause, advice.Copied))
		case c.Peer != "":
			all = append(all, warn("another node runs with a backup of your keys, but does not sign yet", cause,
				advice.Backup))
		default:
			all = append(all, warn("another node has the same peer id, so peers confuse the two",
				cause, "stop it, remove peer.key from its data directory, and start it again"))
		}
	}
	return all
}
