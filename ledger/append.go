package ledger

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// maxBatch is the maximum number of queued Append calls whose log entries are stored in one commit, under one signed
// checkpoint.
const maxBatch = 1024

// Incept durably creates a new author's log in the ledger's network and returns the author's ID. It is idempotent.
func (l *Ledger) Incept(ctx context.Context, in Inception, key Key) (AuthorID, error) {
	if in.Network != l.network {
		return "", fmt.Errorf("starting log: %w: this is %q", ErrWrongNetwork, l.network)
	}
	leaf, err := EncodeInception(in, key)
	if err != nil {
		return "", fmt.Errorf("starting log: %w", err)
	}
	return l.Resume(ctx, leaf, key)
}

// Resume is like [Ledger.Incept], for a first entry that was signed before. If key has replaced the author's first one,
// the log cannot be appended to or proved until [Ledger.Extend] has added that change.
func (l *Ledger) Resume(ctx context.Context, leaf []byte, key Key) (AuthorID, error) {
	author := AuthorIDOf(leaf)
	entry, err := DecodeEntry(author, 0, leaf)
	if err != nil {
		return "", fmt.Errorf("starting log: %w", err)
	}
	in := entry.Inception
	if in.Network != l.network {
		return "", fmt.Errorf("starting log: %w: this is %q", ErrWrongNetwork, l.network)
	}
	if err := entry.VerifySignatures(in.KeyState()); err != nil {
		return "", fmt.Errorf("starting log: %w", err)
	}
	return author, l.withLock(ctx, author, func(s *logState) error {
		if s.head.Size > 0 {
			return nil
		}
		if s.frozen {
			return ErrFrozen
		}
		b := &batch{authorState: inceptionState(in), leaves: [][]byte{leaf}}
		b.hashes = b.frontier.push(tlog.RecordHash(leaf))
		signed, err := SignCheckpoint(Checkpoint{Origin: Origin(l.network, author), Size: 1, Root: b.frontier.root()}, key)
		if err != nil {
			return err
		}
		if err := l.commit(ctx, s, b, signed); err != nil {
			return err
		}
		s.inception = leaf
		return nil
	})
}

// appendJob is a queued Append call.
type appendJob struct {
	statement Statement
	keys      []Key

	done   chan struct{} // closed when proved and err are set
	proved *Proved
	err    error
}

// Rotate appends an entry that replaces the author's signing keys with the set given as to. keys signs that entry, and
// must hold enough of the new private keys to meet the new set's threshold.
func (l *Ledger) Rotate(ctx context.Context, author AuthorID, keys []Key, to KeySet) (*Proved, error) {
	return l.Append(ctx, author, keys, &Rotate{to})
}

// Recover is like Rotate, but also voids the entries that the old keys signed from index voidFrom on.
func (l *Ledger) Recover(ctx context.Context, author AuthorID, keys []Key, to KeySet, voidFrom uint64) (*Proved, error) {
	return l.Append(ctx, author, keys, &Recover{to, voidFrom})
}

// Retire appends a final entry that closes the author's log for good. It must be signed with the successor keys, whose
// fingerprints the log announced in advance. keys must hold enough of those to meet their signature threshold.
func (l *Ledger) Retire(ctx context.Context, author AuthorID, keys []Key) (*Proved, error) {
	set := KeySet{Threshold: len(keys)}
	for _, k := range keys {
		set.Keys = append(set.Keys, k.Public())
	}
	return l.Append(ctx, author, keys, &Retire{set})
}

// Append signs st with keys, appends it to the author's log, and returns the entry with its inclusion proof once it is
// durable. Concurrent calls for one author share a checkpoint and a commit. If ctx ends after the write has begun,
// Append still returns the outcome of the write.
//
// Append refuses statements that the author may not make (ErrRetired, ErrTransferred, ErrRevoked), and appends that
// the [Ledger.Guard] check rejects. If the log is frozen, for example after a fork, it refuses anything but a change
// of the author's keys (ErrFrozen).
func (l *Ledger) Append(ctx context.Context, author AuthorID, keys []Key, st Statement) (*Proved, error) {
	if err := st.Check(); err != nil {
		return nil, fmt.Errorf("appending %s: %w", st.Type(), err)
	}
	if g := l.guard.Load(); g != nil && g.author == author {
		if err := g.check(ctx); err != nil {
			return nil, fmt.Errorf("appending %s: %w", st.Type(), err)
		}
	}
	p, err := l.append(ctx, author, &appendJob{statement: st, keys: keys, done: make(chan struct{})})
	if err != nil {
		return nil, fmt.Errorf("appending %s: %w", st.Type(), err)
	}
	return p, nil
}

func (l *Ledger) append(ctx context.Context, author AuthorID, j *appendJob) (*Proved, error) {
	s := l.acquire(author)
	defer l.release(s)
	s.enqueue(j)
	select {
	case <-j.done: // another caller's batch included this job
	case s.lock <- struct{}{}:
		for !j.finished() {
			l.appendQueue(context.WithoutCancel(ctx), s)
		}
		<-s.lock
	case <-ctx.Done():
		if s.cancel(j) {
			return nil, ctx.Err()
		}
		<-j.done
	}
	return j.proved, j.err
}

func (j *appendJob) finished() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

func (s *logState) enqueue(j *appendJob) {
	s.queueMu.Lock()
	defer s.queueMu.Unlock()
	s.queue = append(s.queue, j)
}

// cancel removes j from the queue of Append calls that wait to write to this log, and reports whether it was still
// queued.
func (s *logState) cancel(j *appendJob) bool {
	s.queueMu.Lock()
	defer s.queueMu.Unlock()
	for i, waiting := range s.queue {
		if waiting == j {
			s.queue = append(s.queue[:i:i], s.queue[i+1:]...)
			return true
		}
	}
	return false
}

func (s *logState) dequeue(limit int) []*appendJob {
	s.queueMu.Lock()
	defer s.queueMu.Unlock()
	n := min(limit, len(s.queue))
	jobs := s.queue[:n:n]
	s.queue = s.queue[n:]
	return jobs
}

// appendQueue writes the entries of up to maxBatch waiting Append calls to the log s. The caller holds s.lock.
func (l *Ledger) appendQueue(ctx context.Context, s *logState) {
	jobs := s.dequeue(maxBatch)
	err := l.appendJobs(ctx, s, jobs)
	for _, j := range jobs {
		if err != nil && j.err == nil {
			j.proved, j.err = nil, err
		}
		close(j.done)
	}
}

// appendJobs writes the entries of the queued Append calls in jobs to the log s, in one commit. It stores each call's
// result in the job's err or proved field. If it returns an error, nothing was written.
func (l *Ledger) appendJobs(ctx context.Context, s *logState, jobs []*appendJob) error {
	if err := l.load(s); err != nil {
		return err
	}
	if s.head.Size == 0 {
		return fmt.Errorf("%w: %s", ErrUnknownAuthor, s.author)
	}
	if s.frozen {
		return l.appendFrozen(ctx, s, jobs)
	}
	b := &batch{first: s.frontier.clone(), frontier: s.frontier.clone(), authorState: s.authorState.branch()}
	signed, err := l.sign(s, b, jobs)
	if err != nil || signed == nil {
		return err
	}
	return l.commit(ctx, s, b, signed)
}

// appendFrozen handles queued appends for a log that is frozen because of a fork or an invalid entry. Only a change of
// keys can unfreeze it, so appendFrozen writes the first job that changes the keys and fails all others with
// ErrFrozen.
func (l *Ledger) appendFrozen(ctx context.Context, s *logState, jobs []*appendJob) error {
	isEvent := func(j *appendJob) bool { _, ok := j.statement.(keyEvent); return ok }
	at := slices.IndexFunc(jobs, isEvent)
	if s.final || at < 0 {
		return ErrFrozen
	}
	for i, j := range jobs {
		if i != at {
			j.err = ErrFrozen
		}
	}
	base, err := l.stateAt(s, s.head.Size)
	if err != nil {
		return err
	}
	b := &batch{first: s.frontier.clone(), frontier: s.frontier.clone(), authorState: base.authorState.branch()}
	signed, err := l.sign(base, b, jobs[at:at+1])
	if err != nil || signed == nil {
		return err
	}
	return l.rewrite(ctx, s, s.head.Size, b, signed)
}

// sign signs an entry for each Append call in jobs and adds it to b, the uncommitted entries of the log s. It gives
// each job its inclusion proof, or an error if its statement is refused. It returns the log's new signed checkpoint,
// or nil if all were refused.
func (l *Ledger) sign(s *logState, b *batch, jobs []*appendJob) ([]byte, error) {
	past := b.history(l, s)
	var keys []Key
	for _, j := range jobs {
		j.err = b.add(s.author, j, past)
		if j.err == nil {
			keys = j.keys
		}
		if b.broken != nil {
			return nil, b.broken
		}
	}
	if len(b.jobs) == 0 {
		return nil, nil
	}
	if err := b.sign(s.author); err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(slices.Clone(keys), func(k Key) bool { return !b.authorState.keys.Has(k.Public()) })
	signed, err := SignCheckpoint(Checkpoint{Origin: Origin(l.network, s.author), Size: b.frontier.size, Root: b.frontier.root()}, keys...)
	if err != nil {
		return nil, err
	}
	events, err := l.proveKeyEvents(append(slices.Clip(s.events), b.events...), b.frontier.size, l.batchReader(s, b))
	if err != nil {
		return nil, fmt.Errorf("proving key events of %s: %w", s.author, err)
	}
	for i, j := range b.jobs {
		index := b.first.size + uint64(i)
		proof, err := tlog.ProveRecord(int64(b.frontier.size), int64(index), b)
		if err != nil {
			return nil, fmt.Errorf("proving entry %d of %s: %w", index, s.author, err)
		}
		j.proved = &Proved{Inception: s.inception, KeyEvents: withoutEvent(events, index), Entry: b.leaves[i], Index: index, Checkpoint: signed, Proof: proof}
	}
	return signed, nil
}

// batch holds consecutive new log entries that are not yet committed. It also holds all Merkle hashes that their
// proofs need: those of newly completed subtrees, and the right edge of the log's tree before the batch.
type batch struct {
	first       frontier
	frontier    frontier
	authorState *authorState
	jobs        []*appendJob
	roots       []statemap.Hash // Merkle root of the author's key-value state after each new entry
	leaves      [][]byte        // the batch's log entries that are already signed and encoded
	events      []KeyEvent
	hashes      []tlog.Hash
	broken      error // the error that made the batch unusable, or nil
}

// history returns an iterator over the stored entries of the log s, followed by the uncommitted entries in b.
func (b *batch) history(l *Ledger, s *logState) entryIterator {
	return func(to uint64, fn func(*Entry) error) error {
		if err := l.entries(s.author, 0, min(to, b.first.size), fn); err != nil {
			return err
		}
		if err := b.sign(s.author); err != nil {
			return err
		}
		for index := b.first.size; index < to; index++ {
			e, err := DecodeEntry(s.author, index, b.leaves[index-b.first.size])
			if err != nil {
				return err
			}
			if err := fn(e); err != nil {
				return err
			}
		}
		return nil
	}
}

func (b *batch) add(author AuthorID, j *appendJob, past entryIterator) error {
	index := b.first.size + uint64(len(b.jobs))
	if index >= maxLogSize {
		return fmt.Errorf("%w: log is full", ErrTooLarge)
	}
	if err := b.authorState.keys.maySign(j.statement, j.keys); err != nil {
		return fmt.Errorf("signing for %s: %w", author, err)
	}
	if err := b.authorState.checkAllowed(index, j.statement); err != nil {
		return err
	}
	if err := b.authorState.apply(index, j.statement, past); err != nil {
		return err
	}
	b.jobs, b.roots = append(b.jobs, j), append(b.roots, b.authorState.tree.Root())
	if _, ok := j.statement.(keyEvent); ok {
		return b.sign(author)
	}
	return nil
}

// sign signs the batch's still unsigned log entries in parallel, and adds them to the log's Merkle tree.
func (b *batch) sign(author AuthorID) error {
	from := len(b.leaves)
	b.leaves = append(b.leaves, make([][]byte, len(b.jobs)-from)...)
	leaves := b.leaves[from:]
	err := parallel(context.Background(), len(leaves), func(i int) (err error) {
		j := b.jobs[from+i]
		leaves[i], err = Encode(Place{author, b.first.size + uint64(from+i), b.roots[from+i]}, j.statement, j.keys...)
		return err
	})
	if err != nil {
		b.broken = err // authorState already includes the unsigned jobs
		return err
	}
	for i, leaf := range leaves {
		if _, ok := b.jobs[from+i].statement.(keyEvent); ok {
			b.events = append(b.events, KeyEvent{Index: b.first.size + uint64(from+i), Entry: leaf})
		}
		b.hashes = append(b.hashes, b.frontier.push(tlog.RecordHash(leaf))...)
	}
	return nil
}

// maySign returns an error unless keys suffice to sign both st and the checkpoint that covers it.
func (s KeyState) maySign(st Statement, keys []Key) error {
	signs, k := s, keyEvent(nil)
	if k, _ = st.(keyEvent); k != nil {
		signs = k.keySet().State()
	}
	revokes, _ := st.(*Revoke)
	seen := map[PublicKey]bool{}
	committed, staying := 0, 0
	for _, key := range keys {
		public := key.Public()
		if !signs.Has(public) || seen[public] {
			return fmt.Errorf("%w: the key is not one of the author's, or appears twice", ErrBadSignature)
		}
		seen[public] = true
		fingerprint := public.Fingerprint()
		if slices.Contains(s.Next, fingerprint) {
			committed++
		}
		if revokes == nil || revokes.Key != fingerprint {
			staying++
		}
	}
	if k != nil && (s.NextThreshold < 1 || committed < s.NextThreshold) {
		return fmt.Errorf("%w: signed by %d of the author's next keys, but %d must sign", ErrBadSignature, committed, max(s.NextThreshold, 1))
	}
	return signs.enough(staying)
}

// ReadHashes implements tlog.HashReader.
func (b *batch) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	base := tlog.StoredHashCount(int64(b.first.size))
	edgeAt := frontierIndexes(b.first.size)
	out := make([]tlog.Hash, 0, len(indexes))
	for _, index := range indexes {
		if index >= base && index < base+int64(len(b.hashes)) {
			out = append(out, b.hashes[index-base])
			continue
		}
		for i, at := range edgeAt {
			if at == index {
				out = append(out, b.first.nodes[i])
			}
		}
	}
	return out, nil // too few if a hash is missing, which tlog notices
}
