package mirror

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// maxAnonymousWait is how long a download waits out a rate limit before it uses a login.
const maxAnonymousWait = 2 * time.Second

// A registryBlob requests the ranges of one download from a registry. It is safe for concurrent use.
type registryBlob struct {
	puller   *Puller
	who      access.Requester
	download upstream.Download

	lastWorked atomic.Bool // the last request succeeded
	usedMirror atomic.Bool // a passed-on mirror has sent bytes that are not known to be public

	mu  sync.Mutex
	ids []login.Identity // the identity that worked, and those that come after it; nil if none is known
	// isIntranet is set once a range has come from a private address. Later ranges then count as such too, because they
	// may use a saved storage address that is also private.
	isIntranet bool
}

// newRegistryBlob prepares who's download of the blob ref.Digest, which has size bytes.
func (p *Puller) newRegistryBlob(who access.Requester, ref upstream.Ref, size int64) *registryBlob {
	return &registryBlob{puller: p, who: who, download: upstream.Download{Ref: ref, Size: size}}
}

// A blobResponse is a registry's response with a range of a blob.
type blobResponse struct {
	body    io.ReadCloser
	origin  access.Origin
	isWhole bool // the registry ignores or rejects ranges, so body is the entire blob
	took    time.Duration
}

// open requests a range of the blob.
func (b *registryBlob) open(ctx context.Context, want blobfetch.Range) (res blobResponse, err error) {
	began := time.Now()
	p, ref := b.puller, b.download.Ref
	sent, err := b.ask(ctx, func(ctx context.Context, r access.Registry) (err error) {
		res.body, res.isWhole, err = r.BlobRange(ctx, &b.download, want.From, want.To)
		return err
	})
	// Recording an answer may write to disk, so skip a success that follows a success.
	if worked := b.lastWorked.Swap(err == nil); !worked || err != nil {
		p.noteBlobAnswer(b.who, ref, ref.Digest, err)
	}
	if err != nil {
		return res, err
	}
	origin := access.OriginOf(ctx, p.deps.Registries, ref, sent)
	if origin.IsFromMirror() {
		b.usedMirror.Store(true)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isIntranet = b.isIntranet || origin.Scope == access.Intranet; b.isIntranet && origin.Scope == access.Public {
		origin.Scope = access.Intranet
	}
	res.origin, res.took = origin, time.Since(began)
	return res, nil
}

// ask calls send, the request for one range of the blob, with each of the requester's identities in turn. Once an
// identity has worked, it keeps to that one until the registry refuses it, or limits it for longer than maxLimitWait.
// Otherwise one failure among many ranges would bring in a login, and the public layer would count as private.
func (b *registryBlob) ask(ctx context.Context, send func(context.Context, access.Registry) error) (login.Sent, error) {
	p, ref := b.puller, b.download.Ref
	b.mu.Lock()
	ids := b.ids
	b.mu.Unlock()
	if ids == nil {
		ids = p.deps.Client.blobIdentities(b.who, ref, ref.Digest)
	} else {
		sent, err := p.deps.Client.ask(ctx, ids[:1], ref, send)
		limit, isLimited := errors.AsType[*upstream.RateError](err)
		isOver := access.IsRefusal(err) || tags.IsHelperFailure(err) ||
			(isLimited && limit.Until.Sub(p.deps.Clock.Now()) > maxLimitWait)
		if ids = ids[1:]; !isOver || len(ids) == 0 {
			return sent, err
		}
	}
	tried := 0
	sent, err := p.deps.Client.ask(ctx, ids, ref, func(ctx context.Context, r access.Registry) error {
		tried++
		if ids[tried-1].Node || tried == len(ids) {
			return send(ctx, r)
		}
		return p.tryTwice(ctx, func() error { return send(ctx, r) })
	})
	if tried == len(ids) && (b.who.Login.IsFor(ref.Repository()) || p.deps.Restricted.Has(ref)) {
		p.deps.Tags.RecordApproval(b.who, ref, err)
	}
	if err == nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.ids = ids[tried-1:]
	}
	return sent, err
}

// tryTwice calls send, an anonymous request for a layer of a public image, and repeats it once if the registry turns it
// down. That is cheaper than falling back to a login. The layer would then count as private until a proof showed
// otherwise, and some mirrors download the whole layer again for that proof.
func (p *Puller) tryTwice(ctx context.Context, send func() error) error {
	err := send()
	var wait time.Duration
	if limit, ok := errors.AsType[*upstream.RateError](err); ok {
		wait = limit.Until.Sub(p.deps.Clock.Now())
	}
	if err == nil || upstream.IsAway(err) || wait > maxAnonymousWait || !retry.Sleep(ctx, wait) {
		return err
	}
	return send()
}
