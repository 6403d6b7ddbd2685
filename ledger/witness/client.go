package witness

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// Transport sends an add-checkpoint request body to a witness and returns the response.
type Transport interface {
	AddCheckpoint(ctx context.Context, body []byte) (Answer, error)
}

// Prover returns a log's consistency proof from size older to size newer.
type Prover func(ctx context.Context, older, newer uint64) ([]tlog.Hash, error)

// Client requests cosignatures from one witness. It is safe for concurrent use.
type Client struct {
	transport Transport
	key       note.Key

	sizes *lru.LRU[string, uint64] // the size of each log that the witness last cosigned, by log name (origin)
}

// maxSizes bounds the number of log sizes that a Client caches. A miss costs a round trip.
const maxSizes = 1 << 14

// NewClient returns a client for the witness with this key.
func NewClient(key note.Key, t Transport) *Client {
	return &Client{transport: t, key: key, sizes: lru.New[string, uint64](maxSizes)}
}

// Key returns the witness's verifier key.
func (c *Client) Key() note.Key { return c.key }

// maxTries limits the requests for one cosignature. A request must state the log size that the witness last cosigned.
// Retries are needed if the client guesses that size wrong, or a concurrent request changes it.
const maxTries = 4

// Cosign gets the witness's cosignature on a signed checkpoint.
//
// ErrAhead, with a *SizeError, means that the witness has cosigned a longer log:
// another copy of this log has been signing, or this one was restored from a
// backup. ErrFork means that it has cosigned another root for this size.
func (c *Client) Cosign(ctx context.Context, checkpoint []byte, prove Prover) (note.Sig, error) {
	n, head, err := readCheckpoint(checkpoint)
	if err != nil {
		return note.Sig{}, fmt.Errorf("asking witness %s: %w", c.key.Name, err)
	}
	sig, err := c.cosign(ctx, n, head, checkpoint, prove)
	if err != nil {
		return note.Sig{}, fmt.Errorf("asking witness %s: %w", c.key.Name, err)
	}
	return sig, nil
}

// Seen returns the size at which the witness last cosigned checkpoint's log, or 0 if it never did. Unlike Cosign, it
// does not advance that size. ErrFork means that the witness has cosigned a different root at the checkpoint's size.
func (c *Client) Seen(ctx context.Context, checkpoint []byte) (uint64, error) {
	n, head, err := readCheckpoint(checkpoint)
	size := uint64(0)
	if err == nil {
		size, err = c.seen(ctx, n, head, checkpoint)
	}
	if err != nil {
		return 0, fmt.Errorf("asking witness %s: %w", c.key.Name, err)
	}
	return size, nil
}

// seen returns the log size that the witness last cosigned, without advancing it. It submits checkpoint and claims
// that the witness is already at that size. The witness either cosigns again, or responds with the size it really has.
// n and head are the parsed note and content of checkpoint.
func (c *Client) seen(ctx context.Context, n note.Note, head ledger.Checkpoint, checkpoint []byte) (uint64, error) {
	a, err := c.transport.AddCheckpoint(ctx, Request{Old: head.Size, Checkpoint: checkpoint}.Encode())
	if err != nil {
		return 0, err
	}
	switch a.Status {
	case http.StatusOK:
		_, err := c.pick(n, a.Body)
		return head.Size, err
	case http.StatusConflict:
		size, err := a.size()
		if err == nil && size == head.Size {
			err = &SizeError{Size: size, Fork: true}
		}
		return size, err
	case http.StatusUnprocessableEntity:
		return 0, &SizeError{Size: head.Size, Fork: true}
	default:
		return 0, a.err()
	}
}

func readCheckpoint(signed []byte) (note.Note, ledger.Checkpoint, error) {
	n, err := note.Parse(signed)
	if err != nil {
		return note.Note{}, ledger.Checkpoint{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	head, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return note.Note{}, ledger.Checkpoint{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return n, head, nil
}

func (c *Client) cosign(ctx context.Context, n note.Note, head ledger.Checkpoint, checkpoint []byte, prove Prover) (note.Sig, error) {
	old, _ := c.sizes.Get(head.Origin)
	old = min(old, head.Size)
	for range maxTries {
		r := Request{Old: old, Checkpoint: checkpoint}
		if old > 0 && old < head.Size {
			proof, err := prove(ctx, old, head.Size)
			if err != nil {
				return note.Sig{}, fmt.Errorf("proving growth: %w", err)
			}
			r.Proof = proof
		}
		a, err := c.transport.AddCheckpoint(ctx, r.Encode())
		if err != nil {
			return note.Sig{}, err
		}
		switch a.Status {
		case http.StatusOK:
			sig, err := c.pick(n, a.Body)
			if err == nil {
				c.sizes.Set(head.Origin, head.Size)
			}
			return sig, err
		case http.StatusConflict:
			if old, err = c.conflict(a, old, head); err != nil {
				return note.Sig{}, err
			}
		case http.StatusUnprocessableEntity:
			if old == head.Size { // no proof was sent, so the roots must differ
				return note.Sig{}, &SizeError{Size: old, Fork: true}
			}
			return note.Sig{}, a.err()
		default:
			return note.Sig{}, a.err()
		}
	}
	return note.Sig{}, errTooManyRaces
}

// conflict handles a 409 response, by which a witness says that sent is not the log size it last cosigned. It returns
// the size to send in the retry. head is the checkpoint to be cosigned.
func (c *Client) conflict(a Answer, sent uint64, head ledger.Checkpoint) (uint64, error) {
	size, err := a.size()
	if err != nil {
		return 0, err
	}
	switch {
	case size > head.Size:
		return 0, errors.Join(ErrAhead, &SizeError{Size: size})
	case size == sent && size == head.Size: // how witnesses reported a fork before July 2026
		return 0, &SizeError{Size: size, Fork: true}
	case size == sent:
		return 0, fmt.Errorf("%w: a conflict with the size that it has", ErrBadAnswer)
	}
	c.sizes.Set(head.Origin, size)
	return size, nil
}

// pick finds and verifies this witness's cosignature of n in lines, ignoring other keys.
func (c *Client) pick(n note.Note, lines []byte) (note.Sig, error) {
	sigs, err := note.ParseSigs(lines)
	if err != nil {
		return note.Sig{}, fmt.Errorf("%w: %w", ErrBadAnswer, err)
	}
	sig, ok, err := note.Note{Text: n.Text, Sigs: sigs}.Find(c.key)
	if err != nil || !ok {
		return note.Sig{}, errors.Join(ErrBadAnswer, err)
	}
	return sig, nil
}

// Collect requests cosignatures from all witnesses concurrently and returns the cosigned checkpoint. It returns early
// if the optional callback enough accepts the signatures collected so far. Otherwise it waits for all witnesses and
// also returns their joined errors.
func Collect(ctx context.Context, checkpoint []byte, prove Prover, witnesses []*Client, enough func(note.Note) bool) (note.Note, error) {
	n, err := note.Parse(checkpoint)
	if err != nil {
		return note.Note{}, fmt.Errorf("collecting cosignatures: %w: %w", ErrMalformed, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		sig note.Sig
		err error
	}
	answers := make(chan answer, len(witnesses))
	for _, w := range witnesses {
		go func() {
			sig, err := w.Cosign(ctx, checkpoint, prove)
			answers <- answer{sig, err}
		}()
	}
	var failed []error
	for range witnesses {
		a := <-answers
		if a.err == nil {
			var with note.Note
			if with, a.err = n.With(a.sig); a.err == nil {
				n = with
			}
		}
		if a.err != nil {
			failed = append(failed, a.err)
		} else if enough != nil && enough(n) {
			return n, nil
		}
	}
	return n, errors.Join(failed...)
}
