package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
)

// MaxProof bounds a proof in bytes.
const MaxProof = tiles.MaxProof

// proofExtra is the "extra" data that makes a journal entry's C2SP tlog-proof self-contained.
type proofExtra struct {
	Entry     []byte   `json:"entry"`     // the raw journal entry (Merkle leaf) that is proved
	Author    []byte   `json:"author"`    // encoded ledger.Proved that establishes the author's keys
	Witnesses []string `json:"witnesses"` // C2SP verifier keys of the cosigning witnesses
}

// Prove returns a self-contained proof of one entry that reveals no other entry. author is a current proof of any
// entry in the author's log, which establishes the keys.
func (j *Journal) Prove(number uint64, author *ledger.Proved) ([]byte, error) {
	v := j.view()
	if number >= v.size {
		return nil, fmt.Errorf("%w: it has %d", ErrNoEntry, v.size)
	}
	x := proofExtra{Author: author.Encode()}
	s := v.segmentOf(number)
	if s == nil {
		return nil, fmt.Errorf("%w: number %d", ErrGone, number)
	}
	err := v.readBlock(s, int((number-s.first)/blockSize), func(n uint64, r record) error {
		if n == number {
			x.Entry = append([]byte(nil), r.leaf...)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	signed, size, err := j.bestCheckpoint(v, number, &x)
	if err != nil {
		return nil, err
	}
	p := tiles.Proof{Index: number, Checkpoint: signed}
	if p.Hashes, err = tlog.ProveRecord(int64(size), int64(number), v); err != nil {
		return nil, fmt.Errorf("proving entry %d: %w", number, err)
	}
	if p.Extra, err = json.Marshal(x); err != nil {
		return nil, err
	}
	b := p.Encode()
	if _, err := CheckProof(b); err != nil { // detects an entry that was altered on disk
		return nil, fmt.Errorf("proving entry %d: %w", number, err)
	}
	return b, nil
}

// bestCheckpoint returns a signed checkpoint that includes the entry with the given number, and the checkpoint's entry
// count. It picks the one that the most witnesses cosigned, or creates one if there is none. It signs with the
// author's current key, and adds the witnesses' keys to x.
func (j *Journal) bestCheckpoint(v *view, number uint64, x *proofExtra) ([]byte, uint64, error) {
	var best Cosigned
	all := j.Cosigned()
	sigs := 0
	for _, c := range all {
		if n, err := note.Parse([]byte(c.Note)); err == nil && c.Size > number && len(n.Sigs) > sigs {
			best, sigs = c, len(n.Sigs)
		}
	}
	if best.Size == 0 {
		signed, err := j.Checkpoint(v.size)
		return signed, v.size, err
	}
	signed, err := j.Checkpoint(best.Size)
	if err != nil {
		return nil, 0, err
	}
	fresh, err := note.Parse(signed)
	if err != nil {
		return nil, 0, err
	}
	cosigned, err := note.Parse([]byte(best.Note))
	if err != nil || cosigned.Text != fresh.Text {
		return signed, best.Size, nil //nolint:nilerr // omit the cosignatures; Verify reports the mismatch
	}
	for key := range all {
		k, err := note.ParseKey(key)
		if err != nil {
			continue
		}
		if sig, ok, err := cosigned.Find(k); ok && err == nil {
			if fresh, err = fresh.With(sig); err != nil {
				return nil, 0, err
			}
			x.Witnesses = append(x.Witnesses, key)
		}
	}
	return fresh.Encode(), best.Size, nil
}

// CheckProof parses and verifies a self-contained proof made by [Journal.Prove].
func CheckProof(b []byte) (api.JournalProved, error) {
	out, err := checkProof(b)
	if err != nil {
		return api.JournalProved{}, fmt.Errorf("%w: %w", api.ErrBadJournalProof, err)
	}
	return out, nil
}

func checkProof(b []byte) (out api.JournalProved, err error) {
	p, err := tiles.ParseProof(b)
	if err != nil {
		return out, err
	}
	var x proofExtra
	if err := json.Unmarshal(p.Extra, &x); err != nil {
		return out, fmt.Errorf("reading its extra data: %w", err)
	}
	author, err := ledger.DecodeProved(x.Author)
	if err != nil {
		return out, err
	}
	c, err := p.Verify(x.Entry, func(signed []byte) (ledger.Checkpoint, error) { return witness.VerifyJournal(author, signed) })
	if err != nil {
		return out, err
	}
	event, err := DecodeEntry(x.Entry)
	if err != nil {
		return out, err
	}
	_, number, _ := witness.ParseJournal(c.Origin)
	out = api.JournalProved{JournalEntry: api.JournalEntry{
		Number: p.Index,
		Event:  event,
	}, Author: author.Author(), Journal: number, Size: c.Size}
	out.Witnesses, err = verifyWitnesses(p.Checkpoint, x.Witnesses)
	return out, err
}

// verifyWitnesses checks that every one of keys cosigned the checkpoint, and returns their times.
func verifyWitnesses(signed []byte, keys []string) ([]api.JournalWitness, error) {
	n, err := note.Parse(signed)
	if err != nil {
		return nil, err
	}
	if len(keys) > maxWitnesses {
		return nil, fmt.Errorf("%w: %d witnesses", errBadEntry, len(keys))
	}
	all := []api.JournalWitness{}
	for _, key := range keys {
		k, err := note.ParseKey(key)
		if err != nil {
			return nil, err
		}
		sig, ok, err := n.Find(k)
		at, timed := note.Time(sig)
		if err != nil || !ok || !timed {
			return nil, errors.Join(errBadEntry, err)
		}
		all = append(all, api.JournalWitness{Key: key, Time: time.Unix(at, 0).UTC()})
	}
	return all, nil
}
