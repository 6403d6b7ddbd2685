package remotesearch

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/descriptions"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const opTexts = "texts"

// textsRequest asks for the releases from which the listed ones inherit their title or description.
type textsRequest struct {
	Releases []releaseAt `json:"releases"`
}

type releaseAt struct {
	Author ledger.AuthorID `json:"author"`
	Entry  uint64          `json:"entry"`
}

type textsResponse struct {
	Proofs []json.RawMessage `json:"proofs,omitempty"`
}

// A provenText is a release that is proven to be in its log, but not to be current. Only its texts are used.
type provenText struct {
	entry   *ledger.Entry
	version version
	proof   []byte
}

// handleTexts answers a request for texts. Every node does so for the logs that it stores.
func (s *Server) handleTexts(ctx context.Context, from peer.ID, b []byte) ([]byte, error) {
	var req textsRequest
	if err := peers.DecodeStrict(b, &req); err != nil {
		return nil, err
	}
	if len(req.Releases) > maxExcerptProofs {
		return nil, fmt.Errorf("%w: %d releases, the limit is %d", api.ErrMalformed, len(req.Releases), maxExcerptProofs)
	}
	return s.limited(ctx, from, func(ctx context.Context) (any, error) { return s.texts(ctx, req.Releases), nil })
}

func (s *Server) texts(ctx context.Context, releases []releaseAt) (res textsResponse) {
	space, isSent := maxProofBytes, map[releaseAt]bool{}
	for _, heir := range releases {
		for _, entry := range s.sourcesOf(heir) {
			source := releaseAt{heir.Author, entry}
			if isSent[source] || ctx.Err() != nil {
				continue
			}
			isSent[source] = true
			if proof := s.proveText(ctx, source); proof != nil && len(proof) <= space {
				space -= len(proof)
				res.Proofs = append(res.Proofs, proof)
			}
		}
	}
	return res
}

// sourcesOf returns the releases from which heir inherits a text, by the excerpt or else by the stored log.
func (s *Server) sourcesOf(heir releaseAt) (entries []uint64) {
	if sources := s.deps.Excerpts.get(heir.Author).sources[heir.Entry]; sources != nil {
		return sources
	}
	e := s.storedRelease(heir)
	if e == nil {
		return nil
	}
	for _, part := range []descriptions.Part{descriptions.Title, descriptions.Description} {
		source, _ := s.deps.Descriptions.Source(index.RecordOf(e), part) // the release then stays without that text
		if source != nil && source.Index != e.Index {
			entries = append(entries, source.Index)
		}
	}
	return entries
}

// storedRelease returns a release from the stored logs, or nil if there is none at that place, or it is blocked.
func (s *Server) storedRelease(at releaseAt) *ledger.Entry {
	if _, err := ledger.ParseAuthorID(string(at.Author)); err != nil {
		return nil
	}
	log, _ := storedVersion(s.deps.Ledger, at.Author)
	if at.Entry >= log.Size {
		return nil
	}
	leaves, err := s.deps.Ledger.Leaves(at.Author, at.Entry, at.Entry+1)
	if err != nil {
		return nil
	}
	e, err := ledger.DecodeEntry(at.Author, at.Entry, leaves[0])
	if err != nil || e.Release == nil || s.deps.Blocks.OfEntry(e) != nil {
		return nil
	}
	return e
}

// proveText returns a proof that a release is in its log, or nil.
func (s *Server) proveText(ctx context.Context, at releaseAt) []byte {
	if s.deps.Excerpts.get(at.Author).Size > 0 {
		text, ok := s.deps.Excerpts.text(ctx, at)
		if ok {
			return text.proof
		}
	}
	if s.storedRelease(at) == nil {
		return nil
	}
	p, err := s.deps.Ledger.Prove(ctx, at.Author, at.Entry)
	if err != nil {
		return nil
	}
	return p.Encode()
}

// addTexts asks p for the texts of the results that may inherit one, and adds them to the results. An error means that
// p lied or was silent. A refusal is no error, because the texts are optional.
func (c *Client) addTexts(ctx context.Context, p peer.ID, results []Result) error {
	var req textsRequest
	for _, r := range results {
		if r.Entry.Release != nil && lacksOwnText(r) {
			req.Releases = append(req.Releases, releaseAt{r.Entry.Author, r.Entry.Index})
		}
	}
	if len(req.Releases) == 0 {
		return nil
	}
	b, err := c.deps.Net.Request(ctx, p, opTexts, peers.Encode(req))
	if peers.IsRefusal(err) {
		return nil
	}
	if err != nil {
		return err
	}
	var res textsResponse
	if err := peers.DecodeStrict(b, &res); err != nil {
		return err
	}
	if len(res.Proofs) > 2*len(req.Releases) { // a title and a description each
		return fmt.Errorf("%w: %d texts for %d releases", api.ErrMalformed, len(res.Proofs), len(req.Releases))
	}
	return c.attachTexts(ctx, results, res.Proofs)
}

// attachTexts verifies proofs, and adds each to the results whose version of the log it has reached.
func (c *Client) attachTexts(ctx context.Context, results []Result, proofs []json.RawMessage) error {
	for _, proof := range proofs {
		if ctx.Err() != nil {
			return nil
		}
		text, ok, err := c.verifyText(ctx, proof)
		if err != nil {
			return fmt.Errorf("%w: %w", ledger.ErrBadProof, err)
		}
		for i, r := range results {
			if ok && r.mayInherit(text.entry) && !text.version.before(r.version) {
				results[i].texts = append(r.texts, text)
			}
		}
	}
	return nil
}

// verifyText is like [Client.verify], for the proof of a text.
func (c *Client) verifyText(ctx context.Context, proof []byte) (_ provenText, ok bool, _ error) {
	proved, err := ledger.DecodeProved(proof)
	if err != nil {
		return provenText{}, false, err
	}
	e, checkpoint, err := proved.Verify()
	if err != nil {
		return provenText{}, false, err
	}
	claim := ledger.Claim{Proved: proved, ForTexts: true}
	ok = isUsable(c.deps.Validator.VerdictOnCurrent(context.WithoutCancel(ctx), claim))
	return provenText{e, provenVersion(e, proved, checkpoint), proof}, ok, nil
}

// lacksOwnText reports whether the release r may inherit a text.
func lacksOwnText(r Result) bool {
	return r.Entry.Release.Title == "" || r.Entry.Release.Description == ""
}
