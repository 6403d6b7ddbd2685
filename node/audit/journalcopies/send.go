package journalcopies

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxBatchBytes limits the bytes of journal entries sent to a peer at once, so that the request fits in 64 KiB.
	maxBatchBytes = 40 << 10
	// heartbeatInterval is how often an empty request is sent to each replica while the journal is idle.
	heartbeatInterval = time.Minute
	// batchDelay is how long to wait for more journal entries before sending a batch to a node that keeps a copy.
	batchDelay = 200 * time.Millisecond
	// Bounds of the exponential backoff after a failed request.
	minBackoff, maxBackoff = 250 * time.Millisecond, heartbeatInterval
	// warnAfterFailures is how many transient failures in a row to send the journal to a peer cause a warning.
	warnAfterFailures = 5
)

// Reasons why a journal is not copied.
var (
	errUntrusted     = errors.New("it keeps no copy for this author")
	errUnknownAuthor = errors.New("it does not know the log of this author yet")
	errChanged       = errors.New("its copy differs from the journal here: the journal was changed on this machine")
	errShorter       = errors.New("its copy has more entries than the journal here: some were lost or removed on this machine")
)

// target is a node that this machine's journal is replicated to.
type target struct {
	name string // the node's peer id or multiaddr, as the user wrote it
	id   peer.ID
	addr string // multiaddr; "" to look the peer up by id

	// The following fields belong to the target's sendLoop goroutine.
	journal  uint64 // number of the journal that is being sent to this node
	copied   uint64
	failures int
	warned   bool

	mu     sync.Mutex
	status Target
}

// Target is the replication status of a node that stores a copy of this machine's journal.
type Target struct {
	Peer    string
	Entries uint64 // number of entries that the node has
	Behind  uint64 // number of entries that the node still lacks
	Error   string // why the last attempt failed, if it did
}

// CheckPeer returns an error unless text is a peer id, or a multiaddr that ends in a peer id.
func CheckPeer(text string) error {
	_, err := parseTarget(text)
	return err
}

func parseTarget(text string) (*target, error) {
	t := &target{name: text}
	if id, err := peer.Decode(text); err == nil {
		t.id = id
		return t, nil
	}
	info, err := peer.AddrInfoFromString(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %q is neither a peer id nor an address that ends in /p2p/ID", api.ErrBadRequest, text)
	}
	t.id, t.addr = info.ID, text
	return t, nil
}

// Bring replicates j to the given peers until ctx is done. Each peer has its own goroutine, so a slow or unreachable
// peer does not delay the others.
func (copier *Copier) Bring(ctx context.Context, j *journal.Journal, to []string) error {
	for _, text := range to {
		t, err := parseTarget(text)
		if err != nil {
			return err
		}
		copier.mu.Lock()
		copier.targets = append(copier.targets, t)
		copier.mu.Unlock()
	}
	var wg sync.WaitGroup
	for _, t := range copier.targets {
		wg.Go(func() { copier.sendLoop(ctx, j, t) })
	}
	wg.Wait()
	return nil
}

// Targets returns the replication status of each target node, given the current size of the journal.
func (copier *Copier) Targets(size uint64) []Target {
	copier.mu.Lock()
	defer copier.mu.Unlock()
	var out []Target
	for _, t := range copier.targets {
		t.mu.Lock()
		s := t.status
		t.mu.Unlock()
		s.Peer = t.name
		if size > s.Entries {
			s.Behind = size - s.Entries
		}
		out = append(out, s)
	}
	return out
}

func (copier *Copier) sendLoop(ctx context.Context, j *journal.Journal, t *target) {
	for ctx.Err() == nil {
		grown := j.Grown()
		err := copier.sendMissing(ctx, j, t)
		if ctx.Err() != nil {
			return
		}
		copier.recordResult(t, err)
		if err != nil {
			retry.Sleep(ctx, retry.Backoff{Min: minBackoff, Max: maxBackoff}.Delay(t.failures))
			continue
		}
		select {
		case <-ctx.Done():
		case <-grown:
			retry.Sleep(ctx, batchDelay)
		case <-time.After(heartbeatInterval):
		}
	}
}

// sendMissing sends t an empty batch to learn how many entries of j it has, and then sends those that it lacks.
func (copier *Copier) sendMissing(ctx context.Context, j *journal.Journal, t *target) error {
	number := j.Number()
	if number == 0 {
		return nil
	}
	if t.addr != "" && !slices.Contains(copier.deps.Net.Connected(), t.id) {
		if err := copier.deps.Net.Connect(ctx, t.addr); err != nil {
			return err
		}
	}
	if t.journal != number {
		t.journal, t.copied = number, 0
	}
	size := j.Size()
	has, err := copier.sendBatch(ctx, j, t, journal.Part{First: size})
	for err == nil && has < size {
		t.copied = has
		var part journal.Part
		if part, err = j.Part(ctx, has, maxBatchBytes); err != nil {
			return fmt.Errorf("reading the journal: %w", err)
		}
		before := has
		if has, err = copier.sendBatch(ctx, j, t, part); err == nil && has <= before {
			return fmt.Errorf("%w: it accepted nothing", api.ErrMalformed)
		}
	}
	if err == nil {
		t.copied = has
	}
	return err
}

// sendBatch sends the entries p to t, with a checkpoint that ends at the last of them. It returns the number of
// entries that t has.
func (copier *Copier) sendBatch(ctx context.Context, j *journal.Journal, t *target, p journal.Part) (has uint64, err error) {
	if copier.cfg.Seals {
		if p, err = p.Seal(func(day uint32) (api.LockedDay, []byte, error) { return copier.cfg.Sealer().SealDay(ctx, day) }); err != nil {
			return 0, err
		}
	}
	signed, err := j.Checkpoint(p.First + uint64(len(p.Entries)))
	if err != nil {
		return 0, err
	}
	r := request{Checkpoint: string(signed), First: p.First, Entries: p.Entries, Sealed: p.Sealed}
	for _, h := range p.Gone {
		r.Gone = append(r.Gone, h[:])
	}
	var b []byte
	op := Op
	if copier.cfg.Seals {
		op = OpSealed
		b, err = encodeSealed(j, r)
	} else {
		b = peers.Encode(r)
	}
	if err == nil {
		b, err = copier.deps.Net.Request(ctx, t.id, op, b)
	}
	if err != nil {
		return 0, err
	}
	has, err = decodeResponse(b)
	if errors.Is(err, errUntrusted) {
		err = fmt.Errorf("%w: to make it keep one, run dockchain alias add NAME %s there", err, copier.deps.Me.ID)
	}
	return has, err
}

func decodeResponse(b []byte) (has uint64, err error) {
	var a response
	if err := peers.DecodeStrict(b, &a); err != nil {
		return 0, err
	}
	switch a.Wrong {
	case "":
		return a.Size, nil
	case reasonUntrusted:
		return 0, errUntrusted
	case reasonUnknownAuthor:
		return 0, errUnknownAuthor
	case replicas.Changed:
		return 0, errChanged
	case replicas.Shorter:
		return 0, errShorter
	}
	return 0, fmt.Errorf("%w: unknown reason for the rejection", api.ErrMalformed)
}

// recordResult updates the status of t after an attempt to send. It logs one warning for each run of failures.
func (copier *Copier) recordResult(t *target, err error) {
	t.mu.Lock()
	t.status.Entries, t.status.Error = t.copied, ""
	if err != nil {
		t.status.Error = err.Error()
	}
	t.mu.Unlock()
	if err == nil {
		if t.warned {
			copier.log.Info("a node copies this journal again", "peer", t.id)
		}
		t.failures, t.warned = 0, false
		return
	}
	t.failures++
	lasting := errors.Is(err, errUntrusted) || errors.Is(err, errChanged) || errors.Is(err, errShorter)
	if !t.warned && (lasting || t.failures >= warnAfterFailures) {
		t.warned = true
		copier.log.Warn("a node does not copy this journal; trying again", "peer", t.id, "err", err)
	}
}
