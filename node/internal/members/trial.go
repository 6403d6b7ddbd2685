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

	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/p2p"
)

// trialWithin is how long an invitation waits for a member's answer.
const trialWithin = 5 * time.Second

// Try asks the members at an invitation's addresses, and at more, whether they take it. It writes nothing. The error
// says why they never will; met is false where nobody answered.
func Try(ctx context.Context, i Invitation, more []string, now time.Time) (met bool, err error) {
	if isOver(i.Until, now) {
		return false, fmt.Errorf("%w: %w", problem.ErrNotMember, expired(i.Member, i.Network, i.Until))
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
	t := &trial{Invitation: i, answered: cancel}
	host, err := p2p.New(p2p.Config{Network: i.WireName(), Members: t, Key: key, Listen: []string{}, Bootstrap: at, DHT: p2p.ModeClient}, slog.New(slog.DiscardHandler))
	if err != nil {
		return false, err
	}
	defer time.AfterFunc(trialWithin, cancel).Stop()
	if err = host.Run(asking); asking.Err() != nil {
		err = ctx.Err()
	}
	err = errors.Join(err, host.Close())
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.refusal != "" {
		return true, errors.Join(fmt.Errorf("%w: %s", problem.ErrNotMember, t.refusal), err)
	}
	return t.met, err
}

// trial is a newcomer without data. It implements p2p.Members.
type trial struct {
	Invitation
	answered func()

	mu      sync.Mutex
	met     bool
	refusal string
}

func (t *trial) Secret() []byte                            { return t.secret }
func (t *trial) Credentials() (ed25519.PrivateKey, []byte) { return t.key, nil }
func (t *trial) Admit(ed25519.PublicKey, []byte) error     { return nil }

func (t *trial) Heard(_ ed25519.PrivateKey, refusal string) {
	if refusal != "" && !isFinal(refusal) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.met {
		t.met, t.refusal = true, refusal
	}
	t.answered()
}
