package testnet

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/network"
)

// MadeUp is a fake author without a node. Its log is written directly into another node's ledger.
type MadeUp struct {
	ID  ledger.AuthorID
	key ledger.Key
	x   *network.Network
}

// MakeUp creates the log of a new author in the node x, without gossiping it.
func MakeUp(ctx context.Context, x *network.Network) (m MadeUp, err error) {
	m.x = x
	if m.key, err = ledger.GenerateKey(rand.Reader); err != nil {
		return m, err
	}
	l := x.Ledger
	if m.ID, err = l.Incept(ctx, ledger.Inception{Network: l.Network(), Keys: []ledger.PublicKey{m.key.Public()}, Threshold: 1}, m.key); err == nil {
		_, err = x.Catalog.IndexLog(ctx, m.ID, 0, 1)
	}
	return m, err
}

// Talks appends the discussion entry said to the fake author's log. The entry gets the current time, and the digest
// and size of document, the post's text. The document itself is neither validated nor stored.
func (m MadeUp) Talks(ctx context.Context, said ledger.Talk, document []byte) error {
	said.At, said.Text, said.Size = time.Now().UTC().Truncate(time.Second), digest.FromBytes(document), int64(len(document))
	p, err := m.x.Ledger.Append(ctx, m.ID, []ledger.Key{m.key}, said.Attest())
	if err == nil {
		_, err = m.x.Catalog.IndexLog(ctx, m.ID, p.Index, p.Index+1)
	}
	return err
}
