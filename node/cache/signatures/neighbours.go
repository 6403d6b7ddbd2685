package signatures

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// MaxResponse is the maximum size of a neighbour's list of signatures, in bytes.
const MaxResponse = 256 << 10

// signaturesRequest asks a neighbour for the signatures of an image.
type signaturesRequest struct {
	Digest digest.Digest `json:"digest"`
}

type signaturesResponse struct {
	Signatures []cosign.Signature `json:"signatures"`
}

// queryNeighbours adds the signatures that nearby nodes have for ref to found, as a fallback for an unreachable
// registry. It caches them along with last, the signatures cached before. The nodes need not be trusted, because
// signatures are verified later. An empty response proves nothing.
func (s *Finder) queryNeighbours(ctx context.Context, ref upstream.Ref, last, found signatureRecord) {
	if s.deps.Site != nil {
		s.addResponses(ref, s.deps.Site.RequestSignatures(ctx, ref.Digest), last, found)
	}
}

func (s *Finder) addResponses(ref upstream.Ref, responses [][]byte, last, found signatureRecord) {
	heard, size := newSignatureRecord(), 0
	for _, b := range responses {
		all, err := DecodeResponse(b, ref.Digest)
		if err != nil {
			s.log.Debug("invalid signatures response from a neighbour", "ref", ref, "err", err)
			continue
		}
		for _, one := range all {
			// Use a key that cannot be a real manifest's digest, or a later search would skip that manifest as cached.
			from := digest.FromString("told by a neighbour\n" + string(one.Signature) + string(one.Payload))
			if heard.ByManifest[from] == nil {
				heard.ByManifest[from] = []cosign.Signature{one}
				size += len(one.Signature) + len(one.Payload)
			}
		}
	}
	for from, all := range heard.ByManifest {
		found.ByManifest[from] = all
	}
	if size > 0 && size <= MaxResponse { // do not cache a flood of signatures
		s.mergeRecord(ref, last, signatureRecord{ByManifest: found.ByManifest})
	}
}

// CopyFromMembers caches the signatures that go with a copy of image d.
func (s *Finder) CopyFromMembers(ctx context.Context, repository string, d digest.Digest) {
	if ref, err := upstream.ParseRef(repository + "@" + d.String()); err == nil {
		s.addResponses(ref, s.deps.Site.RequestMembersSignatures(ctx, d), s.loadRecord(ref), newSignatureRecord())
	}
}

// DecodeResponse decodes a neighbour's list of signatures, and checks that each refers to image d.
func DecodeResponse(b []byte, d digest.Digest) ([]cosign.Signature, error) {
	var a signaturesResponse
	if len(b) > MaxResponse {
		return nil, fmt.Errorf("%w: %d bytes of signatures", api.ErrMalformed, len(b))
	}
	if err := peers.DecodeStrict(b, &a); err != nil {
		return nil, err
	}
	for _, one := range a.Signatures {
		if len(one.Payload) > cosign.MaxPayload || !one.Names(d) {
			return nil, fmt.Errorf("%w: a signature is too large or for another image", api.ErrMalformed)
		}
	}
	return a.Signatures, nil
}

// HandleSignatures responds to a neighbour with the cached signatures that it may have.
func (s *Finder) HandleSignatures(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	var q signaturesRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if err := image.CheckDigest(q.Digest); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	a := signaturesResponse{Signatures: []cosign.Signature{}}
	if s.deps.Site == nil || !s.deps.Site.IsNeighbour(from) {
		return peers.Encode(a), nil
	}
	known, err := s.signaturesFor(from, q.Digest)
	if err != nil {
		return nil, err
	}
	left := MaxResponse - 100
	for _, one := range known.all() {
		if left -= len(peers.Encode(one)) + 1; left < 0 {
			break
		}
		a.Signatures = append(a.Signatures, one)
	}
	return peers.Encode(a), nil
}

// signaturesFor returns the cached signatures of image d from all public repositories, and from those of which p may
// keep a copy.
func (s *Finder) signaturesFor(p peer.ID, d digest.Digest) (signatureRecord, error) {
	private := map[string]signatureRecord{} // by repository
	all := newSignatureRecord()
	err := s.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, signatureKey, "") {
			if !strings.HasSuffix(key, "@"+d.String()) {
				continue
			}
			b, err := tx.Get(signatureKey + key)
			if errors.Is(err, kv.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			a, err := decodeSignatureRecord(b)
			if err == nil && a.Public {
				maps.Copy(all.ByManifest, a.ByManifest)
			} else if err == nil {
				private[strings.TrimSuffix(key, "@"+d.String())] = a
			}
		}
		return tx.Err()
	})
	for repository, a := range private {
		if s.deps.Site.MayCopySignatures(p, repository, d) {
			maps.Copy(all.ByManifest, a.ByManifest)
		}
	}
	return all, err
}

// EncodeRequest returns the request to a neighbour for the signatures of image d.
func EncodeRequest(d digest.Digest) []byte { return peers.Encode(signaturesRequest{d}) }
