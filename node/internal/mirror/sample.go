package mirror

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/contentstore"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// containerd's store has layers that never passed through this node, so the node does not know their registry. A permit
// is not enough for these: anybody can list a digest at a registry of their own. A member must show a sample, which
// only a registry with the same bytes can supply:
//
//	seek  {"digest":"sha256:…","at":0}
//	      {"state":"no","at":-1}        only with a sample; earlier versions ignore "at" here
//
//	{"digest":"sha256:…","from":0,"sent":false,"sample":{"at":81920,"sum":"sha256:…"}}

const (
	// needsSample is the seekResponse.Offset of a blob that is served only against a sample.
	needsSample = -1
	// sampleTimeout limits the registry requests for one sample.
	sampleTimeout = 5 * time.Second
	// tarTrailerSize is the number of zero bytes that end a tar archive.
	tarTrailerSize = 1024
)

// A sample proves that a registry serves a layer to a client. Sum is the digest of probeBytes at the random Offset,
// followed by the last probeBytes. Most of a private layer may be well known, but gzip ends with a checksum of it all.
type sample struct {
	Offset int64         `json:"at"`
	Sum    digest.Digest `json:"sum"`
}

// matches reports whether s was taken from layer. An uncompressed layer never matches, because it has no checksum.
func (s sample) matches(layer io.ReaderAt, size int64) bool {
	b := make([]byte, 2*probeBytes)
	for i, off := range []int64{s.Offset, size - probeBytes} {
		if n, _ := layer.ReadAt(b[i*probeBytes:][:probeBytes], off); n < probeBytes {
			return false
		}
	}
	return !bytes.HasSuffix(b, make([]byte, tarTrailerSize)) && digest.FromBytes(b) == s.Sum
}

// takeSample requests a sample of layer from ref's repository, with the caller's login. It returns nil on failure.
func (p *Puller) takeSample(ctx context.Context, ref upstream.Ref, layer image.Descriptor) *sample {
	if layer.Size < contentstore.MinSize || p.isUnreachable(ref) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	last := layer.Size - probeBytes
	random, b := rand.Int64N(last), make([]byte, 2*probeBytes)
	g, ctx := errgroup.WithContext(ctx)
	for i, off := range []int64{random, last} {
		g.Go(func() error {
			body, err := p.requestBlob(ctx, ref, layer.Digest, off, off+probeBytes)
			if err != nil {
				return err
			}
			defer body.Close()
			n, err := io.ReadFull(body, b[i*probeBytes:][:probeBytes])
			p.upstreamStats.bytes.Add(int64(n))
			p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Upstream: int64(n)})
			return err
		})
	}
	if err := g.Wait(); err != nil {
		p.log.Debug("cannot get a sample of a layer from its registry", "ref", ref, "digest", layer.Digest, "err", err)
		return nil
	}
	return &sample{Offset: random, Sum: digest.FromBytes(b)}
}

// linkIfProven adds layer to the cache if containerd has it, and ref's registry serves the same bytes to the caller.
func (p *Puller) linkIfProven(ctx context.Context, ref upstream.Ref, layer image.Descriptor) bool {
	f, size, ok := p.deps.Layers.OpenUnknown(layer.Digest)
	if !ok {
		return false
	}
	defer f.Close()
	if size != layer.Size || p.belongsToOthers(ref) {
		return false
	}
	if s := p.takeSample(ctx, ref, layer); s == nil || !s.matches(f, size) {
		return false
	}
	if err := p.deps.Layers.Link(layer.Digest, size); err != nil {
		p.log.Warn("cannot use a layer that containerd has", "err", err)
		return false
	}
	p.recordProof(ref)
	return true
}

// openUnknown opens a layer of unknown origin in containerd's store, if p could get it with a sample.
func (s *Site) openUnknown(d digest.Digest, p peer.ID) (f *os.File, size int64, ok bool) {
	if !s.deps.Layers.IsEnabled() || !s.HasSecret() || !s.IsMember(p) || s.deps.Grants.isOnlyInBlocked(d) {
		return nil, 0, false
	}
	return s.deps.Layers.OpenUnknown(d)
}

// sampledSource returns the layer of unknown origin that q requests, or nil unless q has a matching sample.
func (s *Site) sampledSource(to peer.ID, q downloadRequest) *uploadSource {
	if q.Sample == nil {
		return nil
	}
	f, size, ok := s.openUnknown(q.Digest, to)
	if !ok {
		return nil
	}
	src := &uploadSource{s: s, digest: q.Digest, size: size, f: f}
	if !q.Sample.matches(f, size) {
		src.close()
		return nil
	}
	return src
}

// sampling is a download's state with members that ask for a sample. Only the download goroutine uses it.
type sampling struct {
	holders []peer.ID // those that asked in the last round
	tried   bool
	sample  *sample // nil until the registry has supplied it
}

// sampledHolders returns the members that serve the blob against a sample, if the registry supplies one.
func (w *Want) sampledHolders(ctx context.Context) []peer.ID {
	s := &w.sampling
	if len(s.holders) == 0 || w.partial == nil || w.visibility.takeSample == nil || w.slowHolders >= maxSlowHolders {
		return nil
	}
	if !s.tried {
		s.tried, s.sample = true, w.visibility.takeSample(ctx, w.blob)
	}
	if s.sample == nil {
		return nil
	}
	return slices.Clone(s.holders)
}

// sampleFor returns the sample to send to p, or nil. Earlier versions reject requests that have one.
func (s *sampling) sampleFor(p peer.ID) *sample {
	if !slices.Contains(s.holders, p) {
		return nil
	}
	return s.sample
}
