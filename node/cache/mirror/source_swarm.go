package mirror

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// fallbackBudget is how long to search for peers when the registry has failed.
	fallbackBudget = 5 * time.Second
	// slowSwarmCooldown is how long a repository's swarms are skipped after one was slower than the registry.
	slowSwarmCooldown = time.Minute
	// maxSwarmAttempts limits the torrents in a row that deliver nothing or wrong content.
	maxSwarmAttempts = 4

	noteSwarmSlow = "peers were too slow"
)

// searchBudget returns how long to search for the peers that have a layer.
func (p *Puller) searchBudget(registryDown bool) time.Duration {
	if registryDown {
		return fallbackBudget
	}
	return p.deps.Transfers.PullConfig.SwarmBudget
}

// A swarmFinder finds the seeders of a released or shared image that has a blob.
type swarmFinder struct {
	blobRequest
	transfers.SourceHooks
	want *site.Want // nil if neighbours cannot follow the download

	attempts    int                 // since the swarm last delivered
	badTorrents []metainfo.Infohash // their content did not match the digest
}

func (f *swarmFinder) isInMemory() bool { return f.want == nil || f.want.IsInMemory() }

// find returns a source that downloads the blob from the swarm, or none if the swarm cannot or should not be used.
// While the registry is up, the swarm is not asked for small blobs, for downloads through memory, or after it was too
// slow or sent wrong content. cause is the registry's last error, or nil.
func (f *swarmFinder) find(ctx context.Context, registryDown bool, cause error) []blobfetch.Source {
	p, isSmall := f.puller, f.desc.Size < seed.MinProvidedBlobSize
	skip := func(why string) []blobfetch.Source {
		f.Note(why)
		return nil
	}
	switch {
	case !p.deps.Net.IsOnline(), max(f.attempts, len(f.badTorrents)) >= maxSwarmAttempts,
		!registryDown && (len(f.badTorrents) > 0 || f.isInMemory()):
		return nil
	case p.deps.Pause.Active():
		return skip("traffic with peers is paused")
	case !registryDown && p.slowSwarms.Active(f.ref.Name(), time.Now()):
		return skip(noteSwarmSlow)
	case !registryDown && isSmall:
		return skip("strangers are not asked for small blobs")
	}
	swarms := p.publicImagesWith(f.ref, f.desc.Digest, cause)
	if len(swarms) == 0 {
		return skip("nobody whom you have named has released or shared it, so only neighbours are asked for it")
	}
	var err error
	s := &swarmSource{finder: f}
	if isSmall {
		s.data, err = p.deps.HolderFinder.Blob(ctx, f.desc.Digest, swarms)
	} else {
		s.torrent, err = p.deps.HolderFinder.Layer(ctx, f.desc, p.searchBudget(registryDown), f.badTorrents)
	}
	if err != nil {
		return skip(seeders.ErrNoHolders.Error())
	}
	f.attempts++
	return []blobfetch.Source{s}
}

// A swarmSource is the [blobfetch.Source] for a layer's torrent, or for a small blob that a seeder has sent.
type swarmSource struct {
	finder  *swarmFinder
	torrent seeders.LayerTorrent
	data    []byte
	info    []byte // the info dictionary, once all its pieces have matched the digest
}

func (s *swarmSource) Info() blobfetch.Info {
	return blobfetch.Info{Name: s.torrent.Infohash.String(), Kind: blobfetch.Swarm, Trusted: s.torrent.Trusted}
}

func (s *swarmSource) Close() {}

func (s *swarmSource) Open(ctx context.Context, want blobfetch.Range) (_ blobfetch.Stream, err error) {
	f, origin := s.finder, s.finder.puller.swarmOrigin(s.finder.ref)
	body, carries := io.NopCloser(bytes.NewReader(s.data)), blobfetch.Range{To: f.desc.Size}
	if s.data == nil && f.isInMemory() {
		if f.want != nil {
			f.want.SetVia(s.torrent.Peers[0])
		}
		body, carries.From = s.stream(ctx, want.From), want.From
	} else if s.data == nil {
		// Record the swarm's origin before any byte is written. A trial download from the registry may write first, and
		// neighbours that read from this download are cut off if the file's origin changes later.
		if err := f.puller.origins.AddToPartial(f.desc.Digest, origin); err != nil {
			return blobfetch.Stream{}, err
		}
		f.want.SetVia(s.torrent.Peers[0])
		carries.From = want.From
		if body, err = openTorrent(ctx, s.job(), want.From, s.fetch); err != nil {
			return blobfetch.Stream{}, err
		}
	}
	return f.Stream(body, carries, origin, transfers.PhasePeers, func(n int64) {
		f.attempts = 0
		f.Stats.AddBytes(transfers.Sources{Peers: n})
	}), nil
}

// stream reads the layer from one seeder at a time, without a file.
func (s *swarmSource) stream(ctx context.Context, from int64) io.ReadCloser {
	f := s.finder
	ctx, cancel := context.WithCancel(ctx)
	layer := image.TorrentBlob{Digest: f.desc.Digest, Size: f.desc.Size, Infohash: s.torrent.Infohash.String()}
	return seederStream{s, f.puller.deps.Fetcher.StreamLayer(ctx, layer, from, s.torrent.Peers), cancel}
}

type seederStream struct {
	source *swarmSource
	layer  io.Reader
	cancel context.CancelFunc
}

func (r seederStream) Read(b []byte) (int, error) {
	n, err := r.layer.Read(b)
	if errors.Is(err, swarmdefs.ErrWrongContent) {
		r.source.Report(blobfetch.Corrupt)
	}
	return n, err
}

func (r seederStream) Close() error {
	r.cancel()
	return nil
}

func (s *swarmSource) job() swarmdefs.Job {
	deps, blob := s.finder.puller.deps, s.finder.desc
	return swarmdefs.Job{
		Infohash: s.torrent.Infohash,
		Info:     s.torrent.Info,
		Name:     blob.Digest.Encoded(),
		Size:     blob.Size,
		Partial:  deps.Blobs.Partial(digest.FromString("pieces " + rand.Text())), // no download can have this name
		Peers:    peers.PeerStrings(s.torrent.Peers),
		Patience: deps.Transfers.PullConfig.SwarmPatience,
		TakeOnly: true,
	}
}

// fetch downloads a layer's torrent from the swarm, as job describes. If the content does not match the layer, it
// penalizes the peers that sent it.
func (s *swarmSource) fetch(ctx context.Context, job swarmdefs.Job) error {
	f := s.finder
	res, err := f.puller.deps.Swarm.Fetch(ctx, job)
	switch {
	case err == nil && len(job.Verified) == 0:
		s.info = res.Info
	case errors.Is(err, swarmdefs.ErrWrongContent):
		s.Report(blobfetch.Corrupt)
		for p := range res.FromPeers {
			if id, err := peer.Decode(p); err == nil {
				f.puller.deps.Peers.Penalize(id, reputation.BadPiece)
			}
		}
	case err != nil && ctx.Err() == nil:
		var n int64
		for _, e := range res.Have {
			n += e.To - e.From
		}
		f.Note(fmt.Sprintf("the swarm stalled after %s, the registry continues", units.Bytes(n)))
	}
	return err
}

func (s *swarmSource) Report(v blobfetch.Verdict) {
	switch f, p := s.finder, s.finder.puller; {
	case v == blobfetch.Slow:
		f.Note(noteSwarmSlow)
		p.slowSwarms.Set(f.ref.Name(), time.Now().Add(slowSwarmCooldown))
	case v == blobfetch.Corrupt && !slices.Contains(f.badTorrents, s.torrent.Infohash):
		f.Note("peers sent other content")
		f.badTorrents = append(f.badTorrents, s.torrent.Infohash)
	case v == blobfetch.Honest && s.info != nil:
		err := p.deps.Store.PutTorrent(store.Torrent{
			Infohash: s.torrent.Infohash.String(),
			Kind:     store.LayerTorrent,
			Digest:   f.desc.Digest,
			Size:     f.desc.Size,
			Info:     s.info,
		})
		if err != nil {
			p.log.Debug("cannot save a layer's torrent", "digest", f.desc.Digest, "err", err)
		}
	}
}
