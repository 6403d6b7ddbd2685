package remotesearch

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	opExcerpt        = "excerpt"
	maxExcerptProofs = 256
)

// excerptRequest asks for a better excerpt of a log than the one that it describes.
type excerptRequest struct {
	logVersion
	Coverage int `json:"coverage"`
}

func (r excerptRequest) isWorseThan(other excerptRequest) bool {
	return r.before(other.version) || (r.version == other.version && r.Coverage < other.Coverage)
}

// wireExcerpt is empty if the sender has no better excerpt.
type wireExcerpt struct {
	Head   json.RawMessage   `json:"head,omitempty"`
	Proofs []json.RawMessage `json:"proofs,omitempty"`
}

// coverageOf counts the repositories and the tags "latest" among releases. It lets an honest excerpt replace one of the
// same version from which a peer has left those out.
func coverageOf(releases []*ledger.Entry) (n int) {
	repos := map[string]bool{}
	for _, e := range releases {
		repos[e.Release.Repo] = true
		if e.Release.Tag == "latest" {
			n++
		}
	}
	return n + len(repos)
}

// A verifiedExcerpt has releases that are all current as of one head.
type verifiedExcerpt struct {
	excerptRequest
	head    []byte
	results []Result
}

// decodeExcerpt decodes a response, and calls verifyExcerpt.
func (c *Client) decodeExcerpt(ctx context.Context, author ledger.AuthorID, b []byte) (*verifiedExcerpt, error) {
	var w wireExcerpt
	if err := peers.DecodeStrict(b, &w); err != nil {
		return nil, err
	}
	if len(b) > maxResponse || len(w.Proofs) > maxExcerptProofs {
		return nil, fmt.Errorf("%w: the excerpt is too large", api.ErrMalformed)
	}
	return c.verifyExcerpt(ctx, author, w)
}

// verifyExcerpt returns nil if w is empty or of no use to this node. An error means that the sender lied.
func (c *Client) verifyExcerpt(ctx context.Context, author ledger.AuthorID, w wireExcerpt) (*verifiedExcerpt, error) {
	if w.Head == nil {
		return nil, nil
	}
	head, log, err := decodeHead(w.Head)
	switch {
	case err != nil:
		return nil, err
	case log.Author != author:
		return nil, ledger.ErrWrongAuthor
	case !c.wants(head, log.version):
		return nil, nil
	}
	x := &verifiedExcerpt{excerptRequest: excerptRequest{logVersion: log}, head: w.Head}
	var releases []*ledger.Entry
	seen := map[uint64]bool{}
	for _, proof := range w.Proofs {
		r, _, err := c.verify(context.WithoutCancel(ctx), wireResult{Proof: proof}, "") // each search applies the blocks
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ledger.ErrBadProof, err)
		}
		if e := r.Entry; e.Author != author || e.Release == nil || r.version != log.version || seen[e.Index] {
			return nil, fmt.Errorf("%w: entry %d does not belong in the excerpt", ledger.ErrBadProof, e.Index)
		}
		seen[r.Entry.Index] = true
		x.results, releases = append(x.results, r), append(releases, r.Entry)
	}
	x.Coverage = coverageOf(releases)
	return x, nil
}
