package site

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

	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// A member whom no origin allows a layer, such as one in containerd's store, must show a sample. Only a registry with
// the same bytes can supply that:
//
//	seek  {"digest":"sha256:…","at":0}
//	      {"state":"no","at":-1}        only with a sample
//
//	{"digest":"sha256:…","from":0,"sent":false,"sample":{"at":81920,"sum":"sha256:…"}}

const (
	// needsSample is the seekResponse.Offset of a blob that is served only against a sample.
	needsSample = -1
	// probeBytes is the size of each of a sample's two ranges. Blobs below MinSampledSize are downloaded instead.
	probeBytes     = 32 << 10
	MinSampledSize = contentstore.MinSize
	// SampleTimeout limits the registry requests for one sample.
	SampleTimeout = 5 * time.Second
	// tarTrailerSize is the number of zero bytes that end a tar archive.
	tarTrailerSize = 1024
)

// A Sample proves that a registry serves a layer to a client. Sum is the digest of probeBytes at the random Offset,
// followed by the last probeBytes. Most of a private layer may be well known, but gzip ends with a checksum of it all.
type Sample struct {
	Offset int64         `json:"at"`
	Sum    digest.Digest `json:"sum"`
	Origin access.Origin `json:"-"` // what it proves
}

// Matches reports whether s was taken from layer. An uncompressed layer never matches, because it has no checksum.
func (s Sample) Matches(layer io.ReaderAt, size int64) bool {
	b := make([]byte, 2*probeBytes)
	for i, off := range []int64{s.Offset, size - probeBytes} {
		if n, _ := layer.ReadAt(b[i*probeBytes:][:probeBytes], off); n < probeBytes {
			return false
		}
	}
	return !bytes.HasSuffix(b, make([]byte, tarTrailerSize)) && digest.FromBytes(b) == s.Sum
}

// TakeSample takes a sample of a layer of at least MinSampledSize bytes. read fills b from the layer's registry.
func TakeSample(
	ctx context.Context, size int64, read func(ctx context.Context, b []byte, off int64) (access.Origin, error),
) (*Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, SampleTimeout)
	defer cancel()
	last := size - probeBytes
	random, b := rand.Int64N(last), make([]byte, 2*probeBytes)
	var origins [2]access.Origin
	g, ctx := errgroup.WithContext(ctx)
	for i, off := range []int64{random, last} {
		g.Go(func() (err error) {
			origins[i], err = read(ctx, b[i*probeBytes:][:probeBytes], off)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return &Sample{Offset: random, Sum: digest.FromBytes(b), Origin: access.Mix(origins[0], origins[1])}, nil
}

// OpenForSample opens a layer of this node or of containerd, if a sample can prove it.
func OpenForSample(layers *contentstore.Overlay, d digest.Digest) (f *os.File, size int64, ok bool) {
	if f, size, ok = layers.OpenUnknown(d); !ok {
		var err error
		if size, err = layers.Stat(d); err == nil {
			f, err = layers.Open(d)
		}
		if err != nil {
			return nil, 0, false
		}
	}
	var end [tarTrailerSize]byte
	if _, _ = f.ReadAt(end[:], size-tarTrailerSize); size < MinSampledSize || end == [tarTrailerSize]byte{} {
		_ = f.Close() // read-only
		return nil, 0, false
	}
	return f, size, true
}

// openUnproven opens q's layer, if its sender could get it with a sample.
func (s *Site) openUnproven(q peerRequest) (f *os.File, size int64, ok bool) {
	who := access.As(access.Neighbour)
	if s.HasSecret() && s.IsMember(q.peer) {
		who.Role = access.Member
	}
	// The same holds for any other origin that does not allow q.
	if access.Decide(who, "", access.Origin{Source: access.FromContainerd}) != access.Prove ||
		s.deps.Pulled.IsOnlyInBlocked(q.digest) {
		return nil, 0, false
	}
	return OpenForSample(s.deps.Layers, q.digest)
}

// sampledSource returns q's layer, or nil unless the sample matches.
func (s *Site) sampledSource(q peerRequest, shown Sample) *uploadSource {
	f, size, ok := s.openUnproven(q)
	if !ok {
		return nil
	}
	src := &uploadSource{s: s, peerRequest: q, size: size, f: f, isStored: true}
	if !shown.Matches(f, size) {
		src.close()
		return nil
	}
	return src
}

// sampling is a download's state with members that ask for a sample.
type sampling struct {
	holders []peer.ID // those that asked in the last round
	tried   bool
	sample  *Sample // nil until the registry has supplied it
}

// sampledHolders returns the members that serve the blob against a sample, if the registry supplies one.
func (w *Want) sampledHolders(ctx context.Context) []peer.ID {
	s := &w.sampling
	if len(s.holders) == 0 || w.blob.Size == 0 || w.slowHolders.Load() >= maxSlowHolders {
		return nil
	}
	if !s.tried {
		s.tried = true
		s.sample, _ = w.terms.TakeSample(ctx) // without it, the registry sends the layer or the error
	}
	if s.sample == nil {
		return nil
	}
	return slices.Clone(s.holders)
}

// sampleFor returns the sample to send to p, or nil.
func (s *sampling) sampleFor(p peer.ID) *Sample {
	if !slices.Contains(s.holders, p) {
		return nil
	}
	return s.sample
}
