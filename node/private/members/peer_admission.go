package members

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// Secret returns the secret that all members of the private network share. It implements p2p.Members.
func (l *List) Secret() []byte { return l.Invitation().secret }

// Credentials returns this node's member key and the proof of membership to present to peers. Both are nil once the
// node has left the network. It implements p2p.Members.
func (l *List) Credentials() (ed25519.PrivateKey, []byte) {
	if l.left.Load() {
		return nil, nil
	}
	return l.Invitation().key, *l.credentials.Load()
}

// errUnlisted means that a peer's key is not in this node's member list. Unlike other refusals it may be temporary,
// because the list may be out of date.
var errUnlisted = errors.New("its key is not in the list of members here")

// Admit returns an error unless a peer with the given member key may connect. proof is the peer's entry in the
// founder's log, which is used if the local member list lacks the key. A new node that has no list yet admits every
// peer that knows the network secret. It implements p2p.Members.
func (l *List) Admit(key ed25519.PublicKey, proof []byte) error {
	snap, i := l.snapshot.Load(), l.Invitation()
	if l.left.Load() {
		return errors.New("this node has left " + i.Network)
	}
	if listed := snap.member(key); listed != nil {
		err := l.checkActive(listed.Member)
		if err == nil {
			l.seen.touch(key, l.deps.Now())
		}
		return err
	}
	if entry, ok := l.readNewerEntry(proof, snap); ok && entry.Key.Equal(key) {
		return l.checkActive(entry)
	}
	if !snap.synced && l.cfg.Me != i.Founder {
		return nil // a new node has no list yet, and relies on the network secret
	}
	return errUnlisted
}

// readNewerEntry verifies proof, an entry of the founder's log sent by a peer, and returns the member that it lists.
// It accepts only entries newer than the local member list snap, because an older entry that snap lacks has been
// invalidated.
func (l *List) readNewerEntry(proof []byte, snap *snapshot) (ledger.Member, bool) {
	p, err := ledger.DecodeProved(proof)
	if err != nil || p.Author() != l.Invitation().Founder || !l.isNewer(p, snap) {
		return ledger.Member{}, false
	}
	e, err := l.deps.Ledger.Check(p)
	if behind := new(*ledger.Behind); err != nil && !errors.As(err, behind) {
		return ledger.Member{}, false
	}
	return ledger.MemberIn(e)
}

// isNewer reports whether the entry p of the founder's log is newer than the local member list snap. p must include
// all key changes known here, or it could have been signed with an old key on a lost machine. If p follows an
// additional key change, it is newer even with a lower index, because a key thief may have extended the local copy of
// the log.
func (l *List) isNewer(p *ledger.Proved, snap *snapshot) bool {
	if snap.size == 0 {
		return true
	}
	known, err := l.deps.Ledger.KeyChanges(p.Author())
	if err != nil || len(p.KeyEvents) < known {
		return false
	}
	for _, event := range p.KeyEvents[:known] {
		leaves, err := l.deps.Ledger.Leaves(p.Author(), event.Index, event.Index+1)
		if err != nil || len(leaves) != 1 || !bytes.Equal(leaves[0], event.Entry) {
			return false
		}
	}
	return p.Index >= snap.size || (len(p.KeyEvents) > known && p.Index > p.KeyEvents[len(p.KeyEvents)-1].Index)
}

// checkActive returns an error if a member was removed or has expired.
func (l *List) checkActive(who ledger.Member) error {
	switch network := l.Invitation().Network; {
	case who.Removed:
		return fmt.Errorf("%s was removed from %s", who.Name, network)
	case isExpired(who.Until, l.deps.SafeNow()):
		return expiredError(who.Name, network, who.Until)
	}
	return nil
}

func isExpired(until, now time.Time) bool { return !until.IsZero() && !now.Before(until) }

func expiredError(member, network string, until time.Time) error {
	return fmt.Errorf("the invitation of %s to %s expired on %s",
		member, network, until.UTC().Format("2006-01-02 15:04 UTC"))
}

// Heard records a member's answer to this node's attempt to connect with the key own. refusal is the reason for a
// rejection, or "" if the node was admitted. Late answers about a key that this node no longer uses are ignored. It
// implements p2p.Members.
func (l *List) Heard(own ed25519.PrivateKey, refusal string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if refusal == l.refusal || !own.Equal(l.Invitation().key) {
		return
	}
	if refusal != "" {
		l.log.Warn("a member refuses this node", "network", l.cfg.LocalName, "reason", refusal)
	}
	l.refusal = refusal
	l.notify()
}

// listedTimeout is how long a node that has just joined a private network waits for the member list before it signs a
// log entry.
const listedTimeout = 10 * time.Second

// AwaitListed waits until the list has this node's key, a member refuses the key permanently, listedTimeout passes or
// ctx ends.
func (l *List) AwaitListed(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, listedTimeout)
	defer cancel()
	for l.cfg.Online && !l.left.Load() {
		l.mu.Lock()
		changed, refusal := l.changed, l.refusal
		l.mu.Unlock()
		if l.snapshot.Load().member(l.Invitation().publicKey()) != nil || isPermanent(refusal) {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func isPermanent(refusal string) bool { return refusal != "" && refusal != errUnlisted.Error() }
