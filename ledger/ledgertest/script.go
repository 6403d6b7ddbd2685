package ledgertest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

const scriptNetwork = "test"

// Script is a sequence of steps that exercises the ledger's write operations and records which writes were
// acknowledged. A local author publishes, rotates keys, is cosigned and retires. Of three remote logs, one is frozen
// for a fork, one is frozen for a wrong state root, and one is synced in parts. A failed step may be retried, as after
// a restart.
type Script struct {
	t        testing.TB
	l        *ledger.Ledger
	author   ledger.AuthorID
	remote   *remoteLog // a log that is synced in two steps, then frozen for a fork
	badState *remoteLog // a log whose last entry has a wrong state root
	staged   *remoteLog // a log that is downloaded in several parts before it is committed

	expected map[ledger.AuthorID]expectation
}

// expectation is the acknowledged data of one log, which must survive a crash.
type expectation struct {
	entries   [][]byte            // log entries whose write succeeded, by index
	shown     []ledger.Checkpoint // checkpoints that peers may have seen
	cosigned  []byte              // a witness's signature line that must survive a crash
	frozenFor string
}

// NewScript returns a Script that writes to s, which must be empty.
func NewScript(t testing.TB, s ledger.Store) *Script {
	t.Helper()
	return &Script{
		t: t, l: ledger.New(s, scriptNetwork), expected: map[ledger.AuthorID]expectation{},
		remote: newRemoteLog(t, 11, 5), badState: newRemoteLog(t, 12, 2).appendBadState(t), staged: newRemoteLog(t, 13, 9),
	}
}

// Over returns a copy of the script that continues on store with a new Ledger, simulating a restart.
func (s *Script) Over(t testing.TB, store ledger.Store) *Script {
	again := *s
	again.t, again.l, again.expected = t, ledger.New(store, scriptNetwork), maps.Clone(s.expected)
	return &again
}

// Steps returns the number of steps in the script.
func (s *Script) Steps() int { return len(steps) }

// Do runs the step with the given index and returns any store error.
func (s *Script) Do(step int) error { return steps[step](s) }

var steps = []func(*Script) error{
	(*Script).incept,
	func(s *Script) error { return s.release(1) },
	func(s *Script) error { return s.release(2) },
	func(s *Script) error { return s.rotate(1) },
	func(s *Script) error { return s.release(3) },
	(*Script).cosign,
	func(s *Script) error { return s.catchUp(2) },
	func(s *Script) error {
		return s.appendStatement(&ledger.Revoke{Repo: "app", Tag: "1", LastValid: 1, Reason: "rain"})
	},
	func(s *Script) error { return s.catchUp(5) },
	(*Script).freeze,
	(*Script).syncStaged,
	(*Script).accuse,
	func(s *Script) error { return s.rotate(2) },
	(*Script).cosign,
	func(s *Script) error { return s.release(4) },
	(*Script).retire,
}

// key returns the local author's n-th key.
func (s *Script) key(n int) ledger.Key { return Key(uint64(100 + n)) }

func (s *Script) incept() error {
	in := ledger.Inception{
		Network: scriptNetwork, Keys: []ledger.PublicKey{s.key(0).Public()}, Threshold: 1,
		Next: []string{s.key(1).Public().Fingerprint()}, NextThreshold: 1,
	}
	author, err := s.l.Incept(s.t.Context(), in, s.key(0))
	if err != nil {
		return err
	}
	s.author = author
	return s.recordLog(author, func(*expectation) {})
}

// signingKey returns the local author's current key.
func (s *Script) signingKey() (ledger.Key, error) {
	keys, err := s.l.Keys(s.author)
	for n := range 4 {
		if err == nil && keys.Has(s.key(n).Public()) {
			return s.key(n), nil
		}
	}
	return ledger.Key{}, errors.Join(err, errors.New("no known key speaks for the author"))
}

func (s *Script) release(n int) error {
	r := Release("app", fmt.Sprint(n), n)
	return s.appendStatement(&r)
}

func (s *Script) appendStatement(st ledger.Statement) error {
	k, err := s.signingKey()
	if err != nil {
		return err
	}
	p, err := s.l.Append(s.t.Context(), s.author, []ledger.Key{k}, st)
	return s.acknowledged(p, err)
}

// rotate replaces the local author's signing key with its n-th test key, unless an earlier attempt already did.
func (s *Script) rotate(n int) error {
	keys, err := s.l.Keys(s.author)
	if err != nil || keys.Has(s.key(n).Public()) {
		return err
	}
	to := ledger.KeySet{
		Keys: []ledger.PublicKey{s.key(n).Public()}, Threshold: 1,
		Next: []string{s.key(n + 1).Public().Fingerprint()}, NextThreshold: 1,
	}
	p, err := s.l.Rotate(s.t.Context(), s.author, []ledger.Key{s.key(n)}, to)
	return s.acknowledged(p, err)
}

func (s *Script) retire() error {
	keys, err := s.l.Keys(s.author)
	if err != nil || keys.Has(s.key(3).Public()) {
		return err
	}
	p, err := s.l.Retire(s.t.Context(), s.author, []ledger.Key{s.key(3)})
	return s.acknowledged(p, err)
}

// acknowledged checks the results p and err of a log append. If the append succeeded, it records that the entry and
// its checkpoint must survive every later simulated crash.
func (s *Script) acknowledged(p *ledger.Proved, err error) error {
	if err != nil {
		return err
	}
	if _, _, err := p.Verify(); err != nil {
		s.t.Errorf("an entry that was acknowledged does not verify: %v", err)
	}
	return s.recordLog(s.author, func(pr *expectation) {
		if len(pr.entries) <= int(p.Index) || !bytes.Equal(pr.entries[p.Index], p.Entry) {
			s.t.Errorf("entry %d was acknowledged, and the log has another one", p.Index)
		}
	})
}

// recordLog records the author's current log as the data that later checks expect to survive a crash. The callback can
// add to that expectation.
func (s *Script) recordLog(author ledger.AuthorID, also func(*expectation)) error {
	head, err := s.l.Head(author)
	if err != nil {
		return err
	}
	leaves, err := s.l.Leaves(author, 0, head.Size)
	if err != nil {
		return err
	}
	p := s.expected[author]
	p.entries = leaves
	if n := len(p.shown); n > 0 && p.shown[n-1].Size < head.Size {
		p.cosigned = nil // belonged to the previous checkpoint
	}
	p.shown = append(slices.Clip(p.shown), ledger.Checkpoint{Origin: ledger.Origin(scriptNetwork, author), Size: head.Size, Root: head.Root})
	also(&p)
	s.expected[author] = p
	return nil
}

// cosign adds a witness cosignature to the latest checkpoint.
func (s *Script) cosign() error {
	head, err := s.l.Head(s.author)
	if err != nil {
		return err
	}
	n, err := note.Parse(head.Checkpoint)
	if err != nil {
		return err
	}
	k := Key(99)
	witness := note.Key{Name: "w", Alg: note.CosignatureV1, Public: k.Public()}
	sig, err := note.Cosign(witness, n.Text, 1_700_000_000, k.Sign)
	if err != nil {
		return err
	}
	with, err := note.Note{Text: n.Text}.With(sig)
	if err != nil {
		return err
	}
	if _, err := s.l.Cosigned(s.t.Context(), s.author, with.Encode(), witness); err != nil {
		return err
	}
	return s.recordLog(s.author, func(p *expectation) { p.cosigned = note.EncodeSigs([]note.Sig{sig}) })
}

// catchUp syncs the log s.remote up to size entries.
func (s *Script) catchUp(size int) error {
	if err := s.remote.extend(s, size); err != nil {
		return err
	}
	return s.recordLog(s.remote.author, func(*expectation) {})
}

func (s *Script) freeze() error {
	const kind = "two histories"
	if _, err := s.l.Freeze(s.t.Context(), s.remote.author, ledger.Fault{Kind: kind, Common: 1000, Evidence: []byte("proof")}); err != nil {
		return err
	}
	return s.recordLog(s.remote.author, func(p *expectation) { p.frozenFor = kind })
}

// accuse syncs s.badState and expects the wrong state root in its last entry to freeze the log.
func (s *Script) accuse() error {
	if err := s.badState.extend(s, 2); err != nil {
		return err
	}
	err := s.badState.extend(s, 3)
	if err == nil {
		s.t.Error("a wrong state was taken")
	}
	if !errors.Is(err, ledger.ErrWrongState) && !errors.Is(err, ledger.ErrFrozen) {
		return err
	}
	return s.recordLog(s.badState.author, func(p *expectation) { p.frozenFor = ledger.FaultState })
}

// syncStaged syncs the log s.staged two entries at a time, resuming where it stopped.
func (s *Script) syncStaged() error {
	g, ctx := s.staged, s.t.Context()
	size := uint64(len(g.leaves))
	a, err := s.l.Approach(ctx, g.last)
	for err == nil {
		var from uint64
		if from, _, err = s.l.Reached(ctx, g.author); err != nil {
			break
		}
		to, growth := min(from+2, size), []tlog.Hash(nil)
		if to < size {
			if growth, err = g.log.ProveConsistency(ctx, g.author, to, size); err != nil {
				break
			}
		}
		var done bool
		if done, err = a.Add(ctx, g.leaves[from:to], growth); done {
			break
		}
	}
	if err != nil && !errors.Is(err, ledger.ErrShrunk) {
		return err
	}
	return s.recordLog(g.author, func(*expectation) {})
}

// remoteLog is another author's log, as peers would serve it.
type remoteLog struct {
	log         *ledger.Ledger
	last        *ledger.Proved // last entry written by newRemoteLog
	author      ledger.AuthorID
	leaves      [][]byte
	checkpoints map[int][]byte // signed checkpoints, by log size
	key         ledger.Key
}

// newRemoteLog returns a log with the given number of entries, signed with the test key Key(key).
func newRemoteLog(t testing.TB, key uint64, entries int) *remoteLog {
	t.Helper()
	l := ledger.New(ledger.NewMem(), scriptNetwork)
	g := &remoteLog{log: l, key: Key(key), checkpoints: map[int][]byte{}}
	g.author = Author(t, l, g.key)
	for n := 1; n < entries; n++ {
		p := Append(t, l, g.author, g.key, "guest", fmt.Sprint(n), n)
		g.last, g.checkpoints[n+1] = p, p.Checkpoint
	}
	var err error
	if g.leaves, err = l.Leaves(g.author, 0, uint64(entries)); err != nil {
		t.Fatal(err)
	}
	return g
}

// appendBadState appends an entry with a wrong state root.
func (g *remoteLog) appendBadState(t testing.TB) *remoteLog {
	t.Helper()
	r := Release("guest", "lie", 0)
	size := len(g.leaves)
	leaf, err := ledger.Encode(ledger.Place{Author: g.author, Index: uint64(size)}, &r, g.key)
	if err != nil {
		t.Fatal(err)
	}
	g.leaves = append(g.leaves, leaf)
	root, err := treeHash(g.leaves)
	if err != nil {
		t.Fatal(err)
	}
	g.checkpoints[size+1], err = ledger.SignCheckpoint(ledger.Checkpoint{
		Origin: ledger.Origin(scriptNetwork, g.author), Size: uint64(size) + 1, Root: root,
	}, g.key)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// extend adds the first size entries of g to the script's ledger, which may already have them.
func (g *remoteLog) extend(s *Script, size int) error {
	_, err := s.l.Extend(s.t.Context(), g.author, 0, g.leaves[:size], g.checkpoints[size])
	if errors.Is(err, ledger.ErrShrunk) {
		return nil
	}
	return err
}

// treeHash computes the Merkle root of leaves from scratch.
func treeHash(leaves [][]byte) (tlog.Hash, error) {
	var hashes []tlog.Hash
	read := tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		out := make([]tlog.Hash, len(indexes))
		for i, at := range indexes {
			out[i] = hashes[at]
		}
		return out, nil
	})
	for i, leaf := range leaves {
		more, err := tlog.StoredHashes(int64(i), leaf, read)
		if err != nil {
			return tlog.Hash{}, err
		}
		hashes = append(hashes, more...)
	}
	return tlog.TreeHash(int64(len(leaves)), read)
}
