package authorlog

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/notices"
)

// OpNewerHead sends a ledger.Proved to a peer that has downloaded a log of which a quota left this node only a part.
// The peer would otherwise take that part for the whole. The response is empty.
const OpNewerHead = "newer-head"

const (
	// downloadPause is the time without a request after which a peer's download counts as finished.
	downloadPause    = time.Second
	newerHeadTimeout = 3 * time.Second
)

// partReaders has the peers that are due a newer head, each with the time of its last request.
type partReaders struct {
	last  *lru.LRU[partReader, time.Time]
	added chan struct{}
}

type partReader struct {
	peer   peer.ID
	author ledger.AuthorID
}

func newPartReaders() partReaders {
	return partReaders{lru.New[partReader, time.Time](maxNewerHeads), make(chan struct{}, 1)}
}

// onLogRead schedules a newer head for a peer that reads author's log, if a quota has rejected one.
func (syncer *Syncer) onLogRead(by peer.ID, author ledger.AuthorID) {
	if _, ok := syncer.deps.Validator.rejected.unsaved.Load(author); ok {
		syncer.partReaders.last.Set(partReader{by, author}, time.Now())
		wake(syncer.partReaders.added)
	}
}

func (syncer *Syncer) sendNewerHeadsLoop(ctx context.Context) {
	readers := syncer.partReaders
	for awaitSignal(ctx, readers.added) && retry.Sleep(ctx, downloadPause) {
		for r, at := range readers.last.All() {
			if time.Since(at) >= downloadPause && ctx.Err() == nil { // a later request has signalled again
				readers.last.Delete(r)
				syncer.sendNewerHead(ctx, r)
			}
		}
	}
}

func (syncer *Syncer) sendNewerHead(ctx context.Context, r partReader) {
	ctx, cancel := context.WithTimeout(ctx, newerHeadTimeout)
	defer cancel()
	head, err := syncer.deps.Validator.rejected.head(r.author)
	if head != nil {
		_, err = syncer.deps.Peers.Request(ctx, r.peer, OpNewerHead, head.Encode())
	}
	if err != nil {
		syncer.log.Debug("cannot send a newer head", "author", r.author, "peer", r.peer, "err", err)
	}
}

// HandleNewerHead treats a head like gossip, but does not forward it.
func (syncer *Syncer) HandleNewerHead(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if syncer.deps.Catalog.IsPrivate() || syncer.ValidateGossip(ctx, from, req) != Accept {
		return nil, nil
	}
	p, err := ledger.DecodeProved(req)
	if err != nil {
		return nil, err
	}
	syncer.expectEntry(p, 0)
	syncer.Receive(ctx, from, req)
	return nil, nil
}

// expectEntry calls Validator.ExpectHead for the verified entry p.
func (syncer *Syncer) expectEntry(p *ledger.Proved, grace time.Duration) {
	syncer.deps.Validator.ExpectHead(p.Author(), notices.Version{Keys: len(p.KeyEvents), Rank: p.Index + 1}, grace)
}
