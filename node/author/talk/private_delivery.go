package talk

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// opPrivate delivers a private message in two requests. The first verifies that the peer belongs to the repository's
// owner:
//
//	talk-private {"repo":"bafkrei…/app","nonce":"…"}            → the owner's signature on the nonce and both peer ids
//	talk-private {"text":"<base64>","author":"…","signed":"…"}  → empty, once the message is on the owner's disk
//
// author is a ledger.Proved with the sender's keys, since no other node may have the sender's log. Signatures are
// formatted as checkpoints, with an origin that no log uses and a hash as the root.
const (
	opPrivate          = "talk-private"
	maxPrivateResponse = 2 << 10
)

type delivery struct {
	Repo   string `json:"repo,omitempty"`
	Nonce  string `json:"nonce,omitempty"`
	Text   []byte `json:"text,omitempty"`
	Author []byte `json:"author,omitempty"`
	Signed string `json:"signed,omitempty"`
}

// token returns the data that author signs to authenticate the given values during the delivery of a private message.
// It has the format of a log checkpoint, with a hash of the values as its root. Its origin includes purpose, so it
// cannot be mistaken for a real checkpoint.
func (t *Talk) token(author ledger.AuthorID, purpose string, of ...any) ledger.Checkpoint {
	return ledger.Checkpoint{
		Origin: ledger.Origin(t.deps.Ledger.Network(), author) + "/talk-" + purpose,
		Size:   1,
		Root:   sha256.Sum256(fmt.Appendln(nil, of...)),
	}
}

func (t *Talk) signToken(purpose string, of ...any) ([]byte, error) {
	key, err := t.deps.Key()
	if err != nil {
		return nil, err
	}
	return ledger.SignCheckpoint(t.token(t.deps.Me.ID, purpose, of...), key)
}

func isSigned(signed []byte, want ledger.Checkpoint, keys ledger.KeyState) bool {
	got, err := ledger.ParseCheckpoint(signed, want.Origin, keys)
	return err == nil && got.Root == want.Root
}

// deliver sends queued private messages to the repositories' owners, with retries, until ctx ends.
func (t *Talk) deliver(ctx context.Context) {
	backoff := retry.Backoff{Min: minRetryDelay, Max: maxRetryDelay}
	for pause := backoff.Min; ; pause = backoff.Next(pause) {
		var again <-chan time.Time
		for d, doc := range t.privateTexts() {
			if doc.By == t.deps.Me.ID && !t.flags.has(sentKey+d.String()) {
				sending, cancel := context.WithTimeout(ctx, roundTimeout)
				if !t.send(sending, d, doc) {
					again = time.After(pause)
				}
				cancel()
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-t.wakeDelivery:
			pause = 0
		case <-again:
		}
	}
}

// send delivers the private message doc, whose digest is d, to a node of the repository's owner. It reports whether
// the message arrived.
func (t *Talk) send(ctx context.Context, d digest.Digest, doc ledger.TalkText) bool {
	owner, _ := ownerOf(doc.Repo)
	_, _ = t.deps.Syncer.Refresh(ctx, owner) // the owner may have replaced stolen keys
	keys, err := t.deps.Ledger.Keys(owner)
	me, perr := t.deps.Ledger.Prove(ctx, t.deps.Me.ID, 0)
	signed, serr := t.signToken("text", d)
	if errors.Join(err, perr, serr) != nil || t.deps.IsFrozen(owner) {
		return false
	}
	keys.Threshold = 1 // any one key holder may read the message
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var arrived atomic.Bool
	t.deps.Peers.EachPeer(ctx, peers.LogKey(owner), func(p peer.ID) {
		nonce := rand.Text()
		proof, err := t.deps.Peers.Request(ctx, p, opPrivate, peers.Encode(delivery{Repo: doc.Repo, Nonce: nonce}))
		if err != nil || !isSigned(proof, t.token(owner, "node", nonce, t.deps.Net.ID(), p), keys) {
			return
		}
		b, err := t.private.Get(d) // fails if the message was retracted
		if err == nil {
			_, err = t.deps.Peers.Request(ctx, p, opPrivate, peers.Encode(delivery{Text: b, Author: me.Encode(), Signed: string(signed)}))
		}
		if err == nil && t.flags.set(true, sentKey, d.String()) == nil {
			arrived.Store(true)
			cancel()
		}
	}, func() bool { return true })
	return arrived.Load()
}

func decodeDelivery(b []byte) (q delivery, doc ledger.TalkText, by *ledger.Proved, err error) {
	if err = peers.DecodeStrict(b, &q); err != nil || q.Text == nil {
		return q, doc, nil, err
	}
	if doc, err = ledger.DecodeTalkText(q.Text); err == nil {
		by, err = ledger.DecodeProved(q.Author)
	}
	if err != nil {
		return q, doc, nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return q, doc, by, nil
}

func (t *Talk) handlePrivate(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, doc, by, err := decodeDelivery(req)
	switch {
	case err != nil:
		return nil, err
	case by == nil && t.isMine(q.Repo):
		return t.signToken("node", q.Nonce, from, t.deps.Net.ID())
	case by == nil || !t.isMine(doc.Repo):
		return nil, api.ErrNotFound
	}
	_, head, err := by.Verify()
	if err != nil || by.Author() != doc.By || doc.By == t.deps.Me.ID {
		return nil, api.ErrMalformed
	}
	keys, err := by.KeysAt(head.Size)
	if here, herr := t.deps.Ledger.Head(doc.By); herr == nil && here.Size > head.Size {
		keys, err = t.deps.Ledger.Keys(doc.By)
	}
	if err != nil || !isSigned([]byte(q.Signed), t.token(doc.By, "text", digest.FromBytes(q.Text)), keys) {
		return nil, api.ErrMalformed
	}
	return nil, t.acceptPrivate(doc, q.Text)
}

// acceptPrivate stores a received private message; b is the encoded form of doc. It does not store it if the writer is
// muted or a limit is reached. In that case the sender retries later.
func (t *Talk) acceptPrivate(doc ledger.TalkText, b []byte) error {
	t.writeMu.Lock()
	defer t.writeMu.Unlock()
	if t.private.Has(digest.FromBytes(b)) {
		return nil
	}
	circle, bySender, strangers := t.deps.Circle(), 0, 0
	for _, other := range t.privateTexts() {
		if other.By == doc.By {
			bySender++
		}
		if !slices.Contains(circle, other.By) {
			strangers++
		}
	}
	if t.flags.has(mutedKey+string(doc.By)) || bySender >= maxPerDay || (strangers >= maxUntrusted && !slices.Contains(circle, doc.By)) {
		return api.ErrNotFound
	}
	defer t.notify()
	_, err := t.private.Put(b)
	return err
}
