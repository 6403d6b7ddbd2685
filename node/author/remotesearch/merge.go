package remotesearch

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
)

type ranker interface {
	Rank(context.Context, index.Query, []index.Hit) ([]index.Hit, error)
}

// Merge ranks the hits of the stored logs together with those from newer versions of logs. In a grouped search, a
// stored tag "latest" yields to a newer match in its repository: that would be "latest" too, unless it was revoked.
func Merge(ctx context.Context, local ranker, q index.Query, stored, newer []index.Hit) ([]index.Hit, error) {
	if !q.Group || !slices.ContainsFunc(stored, func(h index.Hit) bool { return successorOf(h, newer) >= 0 }) {
		return rank(ctx, local, q, slices.Concat(newer, stored))
	}
	hits, err := rank(ctx, local, q, newer) // so that a result that does not match replaces nothing
	if err != nil {
		return nil, err
	}
	for _, h := range stored {
		if i := successorOf(h, hits); i >= 0 {
			hits[i].OtherTags = max(hits[i].OtherTags, h.OtherTags)
		} else {
			hits = append(hits, h)
		}
	}
	return rank(ctx, local, q, hits)
}

// successorOf returns the position of h's repository in newer, if h is a release tagged "latest", or else -1.
func successorOf(h index.Hit, newer []index.Hit) int {
	if h.Author == "" || h.Tag != "latest" {
		return -1
	}
	return slices.IndexFunc(newer, func(n index.Hit) bool { return n.Author == h.Author && n.Repo == h.Repo })
}

// rank drops the hits that do not match q, and orders the others by this node's trust.
func rank(ctx context.Context, local ranker, q index.Query, hits []index.Hit) ([]index.Hit, error) {
	if q.Digest == "" && q.Infohash == "" {
		return local.Rank(ctx, q, hits)
	}
	// The hit of a shared image is only a name. Its source has checked the digest and the infohash.
	isShared := func(h index.Hit) bool { return h.Author == "" }
	releases, err := local.Rank(ctx, q, slices.DeleteFunc(slices.Clone(hits), isShared))
	if err != nil {
		return nil, err
	}
	q.Digest, q.Infohash = "", ""
	shared, err := local.Rank(ctx, q, slices.DeleteFunc(hits, func(h index.Hit) bool { return !isShared(h) }))
	return append(releases, shared...), err
}

// withExcerpts merges the matches in excerpts into hits. It returns their results too, and whether there are more.
func (s *Server) withExcerpts(
	ctx context.Context, q index.Query, hits []index.Hit,
) (_ []index.Hit, excerpted []Result, more bool, _ error) {
	excerpted, omitted, err := s.deps.Excerpts.Search(ctx, q)
	if err != nil {
		return nil, nil, false, err
	}
	if len(excerpted) > 0 {
		var newer []index.Hit
		for _, r := range excerpted {
			newer = append(newer, r.DescribedHit(excerpted))
		}
		hits, err = Merge(ctx, s.deps.Index, q, hits, newer)
	}
	return hits, excerpted, omitted > 0, err
}

// excerptProofs returns the proofs of h and of the sources of its texts, if h is among excerpted.
func excerptProofs(q index.Query, h index.Hit, excerpted []Result) (proofs [][]byte) {
	find := func(entry uint64) int {
		return slices.IndexFunc(excerpted, func(r Result) bool {
			return r.Entry.Author == h.Author && r.Entry.Index == entry
		})
	}
	i := find(h.Index)
	if i < 0 {
		return nil
	}
	proofs = append(proofs, excerpted[i].proof)
	if q.Group {
		for _, source := range excerpted[i].textSources(excerpted) {
			if j := find(source.Index); j >= 0 { // the client asks for the others
				proofs = append(proofs, excerpted[j].proof)
			}
		}
	}
	return proofs
}

// A prover proves the hits of one search.
type prover struct {
	server    *Server
	query     index.Query
	excerpted []Result
	hasSent   map[ledger.AuthorID]bool // the authors of whom the response has a proof from an excerpt
}

// proofsOf returns the proofs for h. A proof from the old part of a log always follows one from its excerpt,
// which shows the client that the log has grown.
func (p *prover) proofsOf(ctx context.Context, h index.Hit) [][]byte {
	if proofs := excerptProofs(p.query, h, p.excerpted); proofs != nil {
		p.hasSent[h.Author] = true
		return proofs
	}
	excerpts := p.server.deps.Excerpts
	old, x := p.server.proofsOf(ctx, p.query, h), excerpts.get(h.Author)
	if x.Size == 0 || p.hasSent[h.Author] {
		return old
	}
	if log, _ := storedVersion(p.server.deps.Ledger, h.Author); !log.before(x.version) {
		return old
	}
	for _, entry := range x.samples {
		if newer, ok := excerpts.result(ctx, h.Author, entry); ok {
			p.hasSent[h.Author] = true
			return append([][]byte{newer.proof}, old...)
		}
	}
	return nil
}
