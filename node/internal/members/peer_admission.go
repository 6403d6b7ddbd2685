package members

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// Secret implements p2p.Members.
func (m *Members) Secret() []byte { return m.Invitation().secret }

// Credentials implements p2p.Members.
func (m *Members) Credentials() (ed25519.PrivateKey, []byte) {
	if m.left.Load() {
		return nil, nil
	}
	return m.Invitation().key, *m.credentials.Load()
}

// errUnlisted is the one refusal that may pass: the other end's list may be behind.
var errUnlisted = errors.New("its key is not in the list of members here")

// Admit implements p2p.Members.
func (m *Members) Admit(key ed25519.PublicKey, shown []byte) error {
	l, i := m.list.Load(), m.Invitation()
	if m.left.Load() {
		return errors.New("this node has left " + i.Network)
	}
	if listed := l.member(key); listed != nil {
		err := m.checkActive(listed.Member)
		if err == nil {
			m.recordSeen(key)
		}
		return err
	}
	if said, ok := m.readNewerEntry(shown, l); ok && said.Key.Equal(key) {
		return m.checkActive(said)
	}
	if len(l.members) == 0 && m.cfg.Me != i.Founder {
		return nil // a newcomer has only the secret to go by
	}
	return errUnlisted
}

// readNewerEntry reads an entry of the founder that comes after those here. An earlier one that the list lacks was made void.
func (m *Members) readNewerEntry(shown []byte, l *memberList) (ledger.Member, bool) {
	p, err := ledger.DecodeProved(shown)
	if err != nil || p.Author() != m.Invitation().Founder || p.Index < l.size {
		return ledger.Member{}, false
	}
	e, err := m.cfg.Ledger.Check(p)
	if behind := new(*ledger.Behind); err != nil && !errors.As(err, behind) {
		return ledger.Member{}, false
	}
	return ledger.MemberIn(e)
}

// checkActive is nil for a member who is in now.
func (m *Members) checkActive(who ledger.Member) error {
	switch network := m.Invitation().Network; {
	case who.Removed:
		return fmt.Errorf("%s was removed from %s", who.Name, network)
	case isExpired(who.Until, m.cfg.Now()):
		return expiredError(who.Name, network, who.Until)
	}
	return nil
}

func isExpired(until, now time.Time) bool { return !until.IsZero() && !now.Before(until) }

func expiredError(member, network string, until time.Time) error {
	return fmt.Errorf("the invitation of %s to %s expired on %s", member, network, until.UTC().Format("2006-01-02 15:04 UTC"))
}

// Heard implements p2p.Members. An answer to the key of an earlier invitation may arrive late, and does not count.
func (m *Members) Heard(own ed25519.PrivateKey, refusal string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if refusal == m.refusal || !own.Equal(m.Invitation().key) {
		return
	}
	if refusal != "" {
		m.log.Warn("a member refuses this node", "network", m.cfg.Called, "reason", refusal)
	}
	m.refusal = refusal
	m.notify()
}

// listedTimeout is how long whoever is about to sign waits for the list at a new node.
const listedTimeout = 10 * time.Second

// AwaitListed returns when the list here has this node's key, a member has refused it for good, or ctx ends.
func (m *Members) AwaitListed(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, listedTimeout)
	defer cancel()
	for m.host != nil && !m.left.Load() {
		m.mu.Lock()
		changed, refusal := m.changed, m.refusal
		m.mu.Unlock()
		if m.list.Load().member(m.Invitation().publicKey()) != nil || isPermanent(refusal) {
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
