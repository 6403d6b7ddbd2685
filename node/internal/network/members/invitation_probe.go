package members

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p"
)

// probeTimeout is how long a test of an invitation waits for a node of the private network to respond.
const probeTimeout = 5 * time.Second

// ProbeInvitation tests whether members accept an invitation, by connecting to its addresses and those in more. It
// writes nothing to disk. A permanent refusal is returned as an error. met is false if no member responded.
func ProbeInvitation(ctx context.Context, stack sockets.Stack, i Invitation, more []string, now time.Time) (met bool, err error) {
	if isExpired(i.Until, now) {
		return false, fmt.Errorf("%w: %w", errdefs.ErrNotMember, expiredError(i.Member, i.Network, i.Until))
	}
	at := slices.Concat(i.At, more)
	if len(at) == 0 {
		return false, nil
	}
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return false, err
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	t := &invitationProbe{Invitation: i, answered: cancel}
	host, err := p2p.New(p2p.Config{
		Sockets:   stack,
		Network:   i.WireName(),
		Members:   t,
		Key:       key,
		Listen:    []string{},
		Bootstrap: at,
		DHT:       p2p.ModeClient,
	}, slog.New(slog.DiscardHandler))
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
		return true, errors.Join(fmt.Errorf("%w: %s", errdefs.ErrNotMember, t.refusal), err)
	}
	return t.connected, err
}

// invitationProbe is a minimal p2p.Members for testing an invitation before joining, when there is no member list yet.
type invitationProbe struct {
	Invitation
	answered func()

	mu        sync.Mutex
	connected bool
	refusal   string
}

func (t *invitationProbe) Secret() []byte                            { return t.secret }
func (t *invitationProbe) Credentials() (ed25519.PrivateKey, []byte) { return t.key, nil }
func (t *invitationProbe) Admit(ed25519.PublicKey, []byte) error     { return nil }

func (t *invitationProbe) Heard(_ ed25519.PrivateKey, refusal string) {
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
