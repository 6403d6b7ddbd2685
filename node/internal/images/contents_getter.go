package images

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// documentPeerTimeout is how long one holder may take: others have the documents too.
const documentPeerTimeout = 1500 * time.Millisecond

// documentGetter are those of one image: of those that are not here, no more than so many bytes
// are fetched. They stay in memory for as long as they are read.
type documentGetter struct {
	seeder   *Seeder
	peers    *peers.Peers
	net      peers.Network // nil offline
	ih       metainfo.Infohash
	budget   int64
	fetched  image.Documents
	lastPeer peer.ID // who gave the last one
}

// get is an image.Getter, which verifies what it gives.
func (d *documentGetter) get(ctx context.Context, want image.Descriptor) ([]byte, error) {
	if b, err := d.fetched.Get(ctx, want); err == nil {
		return b, nil
	}
	if b, err := d.seeder.ReadBlob(want.Digest, image.MaxManifest); err == nil {
		return b, nil
	}
	if want.Size > d.budget {
		return nil, fmt.Errorf("%w: the description of this image has more than %d bytes; fetch it to see it", image.ErrTooLarge, MaxContentsBytes)
	}
	b, err := d.request(ctx, want)
	if err != nil {
		return nil, err
	}
	d.budget -= want.Size
	if d.fetched == nil {
		d.fetched = image.Documents{}
	}
	d.fetched[want.Digest] = b
	return b, nil
}

// request has whoever holds the image give a document. Who gave the last one is asked first.
func (d *documentGetter) request(ctx context.Context, want image.Descriptor) ([]byte, error) {
	if d.net == nil {
		return nil, fmt.Errorf("reading %s: %w", want.Digest, image.ErrNotFound)
	}
	if d.lastPeer != "" {
		if b, ok := d.requestFrom(ctx, d.lastPeer, want); ok {
			return b, nil
		}
	}
	whole := ctx
	ctx, found := context.WithCancel(ctx)
	defer found()
	var mu sync.Mutex
	var got []byte
	d.peers.EachPeer(ctx, peers.InfohashKey(d.ih), func(p peer.ID) {
		b, ok := d.requestFrom(ctx, p, want)
		if !ok {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		got, d.lastPeer = b, p
		found()
	}, nil)
	if got == nil {
		return nil, context.Cause(whole)
	}
	return got, nil
}

// requestFrom asks one peer. ok is false where it does not have the document, or gave another one.
func (d *documentGetter) requestFrom(ctx context.Context, p peer.ID, want image.Descriptor) (b []byte, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, documentPeerTimeout)
	defer cancel()
	b, err := d.net.Request(ctx, p, peers.OpBlob, peers.Encode(peers.BlobRequest{Digest: want.Digest}))
	if err != nil {
		return nil, false
	}
	if int64(len(b)) != want.Size || want.Digest.Algorithm().FromBytes(b) != want.Digest {
		d.peers.Penalize(p, reputation.BrokenPromise)
		return nil, false
	}
	return b, true
}

// platforms are those of an index that its descriptors name.
func (d *documentGetter) platforms(ctx context.Context, root image.Descriptor) (all []Platform, err error) {
	b, err := d.get(ctx, root)
	if err != nil {
		return nil, err
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil {
		return nil, err
	}
	for _, m := range doc.Manifests {
		if m.Platform != nil && m.Platform.OS != "" && m.Platform.OS != "unknown" {
			all = append(all, Platform{image.FormatPlatform(*m.Platform), m.Digest.String()})
		}
	}
	return all, nil
}
