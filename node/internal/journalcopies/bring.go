package journalcopies

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/journal"
	"github.com/dockchains/dockchain/node/journal/copies"
)

const (
	// partSize is how many bytes of entries a request has, which is text of 64 KiB at most.
	partSize = 40 << 10
	// signOfLife is how often others hear of a machine where nothing happens.
	signOfLife = time.Minute
	// gather is how long what happens is put together.
	gather = 200 * time.Millisecond
	// The first pause after a failure, doubled each time up to the second.
	pauseFirst, pauseLast = 250 * time.Millisecond, signOfLife
	// tellAfter is after how many failures the user hears of one that may be away for a moment.
	tellAfter = 5
)

// Reasons why a journal is not copied.
var (
	errOld      = errors.New("it runs an older release, which keeps no copies of journals")
	errStranger = errors.New("it keeps no copy for this author")
	errUnheard  = errors.New("it does not know the log of this author yet")
	errChanged  = errors.New("its copy differs from the journal here: the journal was changed on this machine")
	errShorter  = errors.New("its copy has more entries than the journal here: some were lost or removed on this machine")
)

// target is a node that keeps a copy.
type target struct {
	name string // as the user wrote it
	id   peer.ID
	addr string // multiaddr; "": it is found by its id

	// For who brings it the journal:
	journal uint64 // its number; another one: nothing is known yet
	has     uint64
	fails   int
	told    bool

	mu   sync.Mutex
	seen Target
}

// Target is how far a node is that keeps a copy of this journal.
type Target struct {
	Peer    string
	Entries uint64 // that it has
	Behind  uint64 // that it does not have yet
	Error   string // why, if there is trouble
}

// CheckPeer wants a peer id, or a multiaddr that ends in one.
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
		return nil, fmt.Errorf("%w: %q is neither a peer id nor an address that ends in /p2p/ID", problem.ErrBadRequest, text)
	}
	t.id, t.addr = info.ID, text
	return t, nil
}

// Bring brings a journal to nodes, until ctx ends. Each is served by itself: one that is slow or
// away holds up none.
func (copier *Copier) Bring(ctx context.Context, j *journal.Journal, to []string) error {
	for _, text := range to {
		t, err := parseTarget(text)
		if err != nil {
			return err
		}
		copier.mu.Lock()
		copier.to = append(copier.to, t)
		copier.mu.Unlock()
	}
	var wg sync.WaitGroup
	for _, t := range copier.to {
		wg.Go(func() { copier.serve(ctx, j, t) })
	}
	wg.Wait()
	return nil
}

// Targets tells how far they are.
func (copier *Copier) Targets(size uint64) []Target {
	copier.mu.Lock()
	defer copier.mu.Unlock()
	var out []Target
	for _, t := range copier.to {
		t.mu.Lock()
		s := t.seen
		t.mu.Unlock()
		s.Peer = t.name
		if size > s.Entries {
			s.Behind = size - s.Entries
		}
		out = append(out, s)
	}
	return out
}

func (copier *Copier) serve(ctx context.Context, j *journal.Journal, t *target) {
	for ctx.Err() == nil {
		grown := j.Grown()
		err := copier.bring(ctx, j, t)
		if ctx.Err() != nil {
			return
		}
		copier.note(t, err)
		if err != nil {
			peers.Pause(ctx, min(pauseFirst<<min(t.fails, 16), pauseLast))
			continue
		}
		select {
		case <-ctx.Done():
		case <-grown:
			peers.Pause(ctx, gather)
		case <-time.After(signOfLife):
		}
	}
}

// bring sends all that a node does not have, and at least a sign of life.
func (copier *Copier) bring(ctx context.Context, j *journal.Journal, t *target) error {
	number := j.Number()
	if number == 0 {
		return nil
	}
	if t.addr != "" && !slices.Contains(copier.Net.Connected(), t.id) {
		if err := copier.Net.Connect(ctx, t.addr); err != nil {
			return err
		}
	}
	if t.journal != number {
		t.journal, t.has = number, 0
	}
	size := j.Size()
	has, err := copier.ask(ctx, j, t, journal.Part{First: size})
	for err == nil && has < size {
		t.has = has
		var part journal.Part
		if part, err = j.Part(ctx, has, partSize); err != nil {
			return fmt.Errorf("reading the journal: %w", err)
		}
		before := has
		if has, err = copier.ask(ctx, j, t, part); err == nil && has <= before {
			return fmt.Errorf("%w: it accepted nothing", problem.ErrGarbage)
		}
	}
	if err == nil {
		t.has = has
	}
	return err
}

// ask sends one part, with a checkpoint of the journal up to there.
func (copier *Copier) ask(ctx context.Context, j *journal.Journal, t *target, p journal.Part) (has uint64, err error) {
	if copier.cfg.Seals {
		if p, err = p.Seal(func(day uint32) (journal.LockedDay, []byte, error) { return copier.cfg.Sealer().SealDay(ctx, day) }); err != nil {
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
	op, old := Op, errOld
	if copier.cfg.Seals {
		op, old = OpSealed, errOldForSealed
		b, err = encodeSealed(j, r)
	} else {
		b = peers.Encode(r)
	}
	if err == nil {
		b, err = copier.Net.Request(ctx, t.id, op, b)
	}
	if err != nil {
		if copier.cfg.IsOld != nil && copier.cfg.IsOld(err) {
			err = old
		}
		return 0, err
	}
	has, err = decodeAnswer(b)
	if errors.Is(err, errStranger) {
		err = fmt.Errorf("%w: to make it keep one, run dockchain alias add NAME %s there", err, copier.Me.ID)
	}
	return has, err
}

func decodeAnswer(b []byte) (has uint64, err error) {
	var a answer
	if err := peers.DecodeStrict(b, &a); err != nil {
		return 0, err
	}
	switch a.Wrong {
	case "":
		return a.Size, nil
	case stranger:
		return 0, errStranger
	case unheard:
		return 0, errUnheard
	case copies.Changed:
		return 0, errChanged
	case copies.Shorter:
		return 0, errShorter
	}
	return 0, fmt.Errorf("%w: an unknown reason", problem.ErrGarbage)
}

// note tells the user of trouble, once.
func (copier *Copier) note(t *target, err error) {
	t.mu.Lock()
	t.seen.Entries, t.seen.Error = t.has, ""
	if err != nil {
		t.seen.Error = err.Error()
	}
	t.mu.Unlock()
	if err == nil {
		if t.told {
			copier.log.Info("a node copies this journal again", "peer", t.id)
		}
		t.fails, t.told = 0, false
		return
	}
	t.fails++
	lasting := errors.Is(err, errOld) || errors.Is(err, errOldForSealed) || errors.Is(err, errStranger) || errors.Is(err, errChanged) || errors.Is(err, errShorter)
	if !t.told && (lasting || t.fails >= tellAfter) {
		t.told = true
		copier.log.Warn("a node does not copy this journal; trying again", "peer", t.id, "err", err)
	}
}
