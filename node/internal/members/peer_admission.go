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

// Secret implements p2p.Members.
func (l *List) Secret() []byte { return l.Invitation().secret }

// Credentials implements p2p.Members.
func (l *List) Credentials() (ed25519.PrivateKey, []byte) {
	if l.left.Load() {
		return nil, nil
	}
	return l.Invitation().key, *l.credentials.Load()
}

// errUnlisted is the only temporary refusal: the refusing node's list may be out of date.
var errUnlisted = errors.New("its key is not in the list of members here")

// Admit implements p2p.Members.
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
	if len(snap.members) == 0 && l.cfg.Me != i.Founder {
		return nil // a new node has no list yet, and relies on the network secret
	}
	return errUnlisted
}

// readNewerEntry verifies a proof of a founder's entry that is newer than snap. An older entry that snap lacks has
// been voided.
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

// isNewer reports whether p continues the founder's log. It must have every known key event, or it may come from a
// lost machine. After a further key event its index does not matter: the log here may be a thief's, and longer.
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
	return p.Index >= snap.size || len(p.KeyEvents) > known && p.Index > p.KeyEvents[len(p.KeyEvents)-1].Index
}

// checkActive returns an error if a member was removed or has expired.
func (l *List) checkActive(who ledger.Member) error {
	switch network := l.Invitation().Network; {
	case who.Removed:
		return fmt.Errorf("%s was removed from %s", who.Name, network)
	case isExpired(who.Until, l.deps.Now()):
		return expiredError(who.Name, network, who.Until)
	}
	return nil
}

func isExpired(until, now time.Time) bool { return !until.IsZero() && !now.Before(until) }

func expiredError(member, network string, until time.Time) error {
	return fmt.Errorf("the invitation of %s to %s expired on %s",
		member, network, until.UTC().Format("2006-01-02 15:04 UTC"))
}

// Heard implements p2p.Members. An answer to the key of an earlier invitation may arrive late, and does not count.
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

// listedTimeout is how long a new node waits for the list before it signs.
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
