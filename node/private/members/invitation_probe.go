package members

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// probeTimeout is how long a test of an invitation waits for a node of the private network to respond.
const probeTimeout = 5 * time.Second

// A ProbeHost connects to its bootstrap addresses while it runs. p2p.Host implements it.
type ProbeHost interface {
	Run(ctx context.Context) error
	Close() error
}

// NewProbeHost returns a host that presents the credentials of probe at the bootstrap addresses.
type NewProbeHost func(probe *Probe, bootstrap []string) (ProbeHost, error)

// ProbeInvitation tests whether members accept an invitation, by connecting to its addresses and those in more. It
// writes nothing to disk. A permanent refusal is returned as an error. met is false if no member responded.
func ProbeInvitation(
	ctx context.Context, newHost NewProbeHost, i Invitation, more []string, now time.Time,
) (met bool, err error) {
	if isExpired(i.Until, now) {
		return false, fmt.Errorf("%w: %w", api.ErrNotMember, expiredError(i.Member, i.Network, i.Until))
	}
	at := slices.Concat(i.At, more)
	if len(at) == 0 {
		return false, nil
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	t := &Probe{Invitation: i, answered: cancel}
	host, err := newHost(t, at)
	if err != nil {
		return false, err
	}
	defer time.AfterFunc(probeTimeout, cancel).Stop()
	if err = host.Run(asking); asking.Err() != nil {
		err = ctx.Err()
	}
	err = errors.Join(err, host.Close())
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.refusal != "" {
		return true, errors.Join(fmt.Errorf("%w: %s", api.ErrNotMember, t.refusal), err)
	}
	return t.connected, err
}

// A Probe is a minimal p2p.Members for testing an invitation before joining, when there is no member list yet.
type Probe struct {
	Invitation
	answered func()

	mu        sync.Mutex
	connected bool
	refusal   string
}

// Secret returns the network's secret.
func (t *Probe) Secret() []byte { return t.secret }

// Credentials returns the invitation's key, without a proof of membership.
func (t *Probe) Credentials() (ed25519.PrivateKey, []byte) { return t.key, nil }

// Admit accepts every peer that knows the secret.
func (t *Probe) Admit(ed25519.PublicKey, []byte) error { return nil }

// Heard ends the probe at the first acceptance or permanent refusal.
func (t *Probe) Heard(_ ed25519.PrivateKey, refusal string) {
	if refusal != "" && !isPermanent(refusal) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.connected {
		t.connected, t.refusal = true, refusal
	}
	t.answered()
}
