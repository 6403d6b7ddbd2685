package journalcopies

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// OpSealed is the name of the peer request that pushes sealed (encrypted) entries, all from one day. The request is a
// sequence of fields, each prefixed with its length as a varint:
//
//  1. a checkpoint with the origin "<journal's origin>/sealed", whose root is the SHA-256 of the remaining fields.
//     The journal's tree covers only the entries' hashes, so without this another replica could push garbage first
//  2. an Op request without entries, whose "sealed" holds the day and its encrypted key
//  3. each entry, encoded as in journal.Part
const OpSealed = "journal-sealed"

// Sealer provides the daily keys that encrypt and decrypt sealed journal copies.
type Sealer interface {
	SealDay(ctx context.Context, day uint32) (api.LockedDay, []byte, error)
	OpenDays(ctx context.Context, author ledger.AuthorID, days []api.LockedDay, fresh bool) []api.OpenedDay
}

func appendField(b, field []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

func cutField(b []byte) (field, rest []byte, ok bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) {
		return nil, nil, false
	}
	return b[size : size+int(n)], b[size+int(n):], true
}

func encodeSealed(j *journal.Journal, r request) ([]byte, error) {
	entries := r.Entries
	r.Entries = nil
	body := appendField(make([]byte, 0, maxBatchBytes+maxBatchBytes/2), peers.Encode(r))
	for _, e := range entries {
		body = appendField(body, e)
	}
	signed, err := j.SignSealed(sha256.Sum256(body))
	return append(appendField(nil, signed), body...), err
}

// decodeSealed parses a peer's request to store encrypted journal entries ([OpSealed]). signed is its first field, a
// signed checkpoint that covers the rest of the request. It does not verify signatures.
func decodeSealed(b []byte) (r request, signed []byte, err error) {
	signed, body, ok := cutField(b)
	head, rest, hasHead := cutField(body)
	if !ok || !hasHead {
		return r, nil, fmt.Errorf("%w: the request is truncated", api.ErrMalformed)
	}
	if err := peers.DecodeStrict(head, &r); err != nil {
		return r, nil, err
	}
	for r.Entries = nil; len(rest) > 0 && ok; {
		var entry []byte
		entry, rest, ok = cutField(rest)
		r.Entries = append(r.Entries, entry)
	}
	var c ledger.Checkpoint
	n, err := note.Parse(signed)
	if err == nil {
		c, err = ledger.ParseCheckpointText(n.Text)
	}
	if sum := sha256.Sum256(body); err != nil || !ok || (r.Sealed == nil) != (r.Entries == nil) || !bytes.Equal(c.Root[:], sum[:]) {
		return r, nil, fmt.Errorf("%w: it is not what was signed", api.ErrMalformed)
	}
	return r, signed, nil
}

// TakeSealed handles an [OpSealed] request, storing the encrypted journal entries that a peer has pushed.
func (copier *Copier) TakeSealed(ctx context.Context, from peer.ID, b []byte) ([]byte, error) {
	r, signed, err := decodeSealed(b)
	if err != nil {
		return nil, err
	}
	return copier.receive(ctx, from, r, func(s replicas.Signed) error {
		keys, err := copier.deps.Ledger.Keys(s.Author)
		if err == nil {
			origin, _, _ := bytes.Cut(s.Checkpoint, []byte("\n"))
			_, err = ledger.ParseCheckpoint(signed, journal.SealedOrigin(string(origin)), keys)
		}
		if err != nil {
			return errors.Join(api.ErrMalformed, err)
		}
		return nil
	})
}

// unlock gives h, an encrypted copy of another node's journal, the daily decryption keys available to this node's
// author. If a key is missing and fresh is set, it asks peers for new log entries that reveal it. For each day that
// stays encrypted, it returns the reason.
func (copier *Copier) unlock(ctx context.Context, h replicas.Held, fresh bool) map[api.JournalDay]string {
	days := h.Locked()
	if len(days) == 0 {
		return nil
	}
	keys, shut := journal.Keys{}, map[api.JournalDay]string{}
	for i, d := range copier.cfg.Sealer().OpenDays(ctx, h.Author, days, fresh) {
		if d.Key != nil {
			keys[days[i].JournalDay] = d.Key
		} else {
			shut[days[i].JournalDay] = d.Why
		}
	}
	h.Unlock(keys)
	return shut
}

// unlockAll gives the stored copies of other nodes' journals the decryption keys available to this node. If count is
// set, it returns a summary of the entries that match f and stay encrypted.
func (copier *Copier) unlockAll(ctx context.Context, f journal.Filter, count bool) (all []api.SealedEntries, err error) {
	for _, h := range copier.cfg.Keeper.Held("") {
		why := copier.unlock(ctx, h, false)
		if !count {
			continue
		}
		counts, err := h.Shut(ctx, f)
		if err != nil {
			return nil, err
		}
		one := api.SealedEntries{Host: copier.deps.Catalog.NameOf(h.Author)}
		for _, d := range h.Locked() {
			if counts[d.JournalDay] == 0 {
				continue
			}
			if one.Entries == 0 {
				one.Since = d.Begins()
			}
			one.Entries, one.Until, one.Why = one.Entries+counts[d.JournalDay], d.Begins().AddDate(0, 0, 1), why[d.JournalDay]
			if one.Why == "" {
				one.Why = "they are damaged: the decrypted entries are not what the host signed"
			}
		}
		if one.Entries > 0 {
			all = append(all, one)
		}
	}
	return all, nil
}
