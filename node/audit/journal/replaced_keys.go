package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
)

// A lost host cannot sign its journal again with the author's new keys. So a proof of a time range may rest on replaced
// keys, and its check reports that. A thief of those keys gains nothing, because a forged proof could always omit the
// change of keys. Witnesses and copies accept only the newest keys, with witness.VerifyJournal.

// authorFile is the file of a copy that holds an encoded ledger.Proved, whose newest keys signed the copy's checkpoint.
const authorFile = "author"

// verifyCheckpoint is like witness.VerifyJournal, but also accepts keys that the author has replaced.
func verifyCheckpoint(author *ledger.Proved, signed []byte) (ledger.Checkpoint, error) {
	c, err := witness.VerifyJournal(author, signed)
	if !errors.Is(err, witness.ErrUntrusted) { // with this error, the origin and author are verified
		return c, err
	}
	c, _, err = findSigners(author, signed)
	return c, err
}

// findSigners verifies a checkpoint with each set of keys in author, newest first. replacedBy is the index of the log
// entry that replaced the signing keys, or 0. The caller verifies author and the checkpoint's origin.
func findSigners(author *ledger.Proved, signed []byte) (c ledger.Checkpoint, replacedBy uint64, err error) {
	origin, _, _ := strings.Cut(string(signed), "\n")
	indexes := []uint64{0, author.Index} // KeyEvents omits the proved entry, which may change the keys too
	for _, event := range author.KeyEvents {
		indexes = append(indexes, event.Index)
	}
	slices.Sort(indexes)
	for _, index := range slices.Backward(slices.Compact(indexes)) {
		keys, err := author.KeysAt(index + 1)
		if err != nil {
			return c, 0, err
		}
		if c, err := ledger.ParseCheckpoint(signed, origin, keys); err == nil {
			return c, replacedBy, nil
		}
		replacedBy = index
	}
	return c, 0, fmt.Errorf("%w: no key of the author signed the checkpoint", ledger.ErrBadSignature)
}

// keysReplacedBy returns the index of the log entry that replaced the keys that signed s, or 0 if s shows none. author
// is the result of s.verify.
func (s *rangeProof) keysReplacedBy(author *ledger.Proved) (index uint64, err error) {
	if s.AuthorLater != nil {
		if author, err = ledger.DecodeProved(s.AuthorLater); err != nil {
			return 0, err
		}
		if _, err := verifyCheckpoint(author, []byte(s.Checkpoint)); err != nil { // the origin names the author
			return 0, err
		}
	}
	_, index, err = findSigners(author, []byte(s.Checkpoint))
	return index, err
}

// SaveAuthor stores author, the proof of entry 0 of the author's log that verified the copy's latest checkpoint. It
// writes only if the keys have changed. With it, the copy's proofs stay valid for verifiers that accept only the newest
// keys of a proof.
func (c *Copy) SaveAuthor(author *ledger.Proved) error {
	if saved, err := c.savedAuthor(); err == nil && len(saved.KeyEvents) == len(author.KeyEvents) {
		return nil
	}
	return writeSynced(filepath.Join(c.Dir(), authorFile), author.Encode())
}

func (c *Copy) savedAuthor() (*ledger.Proved, error) {
	b, err := os.ReadFile(filepath.Join(c.Dir(), authorFile))
	if err != nil {
		return nil, err
	}
	return ledger.DecodeProved(b)
}

// authorProofs returns the values for rangeProof.Author and rangeProof.AuthorLater. It prefers an Author whose newest
// keys signed the checkpoint, and falls back to current if the copy has none.
func (c *Copy) authorProofs(current *ledger.Proved, signed []byte) (author *ledger.Proved, later []byte) {
	if _, replacedBy, err := findSigners(current, signed); err != nil || replacedBy == 0 {
		return current, nil
	}
	saved, err := c.savedAuthor()
	if err == nil {
		_, err = witness.VerifyJournal(saved, signed)
	}
	if err != nil {
		return current, nil
	}
	return saved, current.Encode()
}
