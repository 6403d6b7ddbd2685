package tags

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// recentTimeout limits the registry request that polls a tag for a new digest.
	recentTimeout = 20 * time.Second
	// maxRetryAfter caps the wait that this node accepts when a peer reports that a registry is rate limiting.
	maxRetryAfter = 24 * time.Hour
)

// recentRequest asks a peer for a tag's digest, as recently confirmed by the registry. It goes to the node that queries
// the registry for the whole site. Unknown fields are ignored.
type recentRequest struct {
	Ref string `json:"ref"`
	Age int64  `json:"age"` // maximum age of the result, in milliseconds

	Insecure bool `json:"insecure,omitempty"` // as in answerRequest
}

type recentResponse struct {
	Root       *image.Descriptor `json:"root"`              // the tag's manifest or index; null if the registry is rate limiting
	Age        int64             `json:"age"`               // milliseconds since the registry confirmed the tag
	RetryAfter int64             `json:"limited,omitempty"` // milliseconds until the rate limit ends
}

// Recent returns the digest of tag ref as the registry confirmed it less than age ago, and ensures that its manifest
// is stored. Among nodes that share a site secret, one queries the registry for all. A rate limit results in an
// [upstream.RateError].
func (ts *Resolver) Recent(ctx context.Context, ref upstream.Ref, age time.Duration) (pulled.TagRecord, error) {
	who := access.As(access.Local)
	if last, ok := ts.cachedWithin(who, ref, age); ok {
		return last, nil
	}
	if p := ts.Leader(ctx, ref); p != "" && age > 0 {
		a, err := ts.recentFromMember(ctx, who, p, ref, age)
		sharesRateLimit := errors.Is(err, api.ErrRegistryRateLimited) && !ts.deps.Source.HasLogin(ref)
		if err == nil || sharesRateLimit {
			return a, err
		}
		ts.log.Debug("a site member cannot resolve a tag", "peer", p, "ref", ref, "err", err)
	}
	return ts.recentFromRegistry(ctx, who, ref, age)
}

func (ts *Resolver) cachedWithin(who access.Requester, ref upstream.Ref, age time.Duration) (pulled.TagRecord, bool) {
	if age <= 0 {
		return pulled.TagRecord{}, false
	}
	last, ok := ts.storedImage(who, ref)
	since := ts.deps.Clock.Now().Sub(last.Checked)
	isRecent := ok && since >= 0 && since < age
	if isRecent {
		ts.cache(ref, last)
	}
	return last, isRecent
}

// recentFromRegistry queries the registry unless the cached record is younger than age. Concurrent callers share the
// result.
func (ts *Resolver) recentFromRegistry(
	ctx context.Context, who access.Requester, ref upstream.Ref, age time.Duration,
) (pulled.TagRecord, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, recentTimeout, fmt.Errorf("%w: %s does not answer", api.ErrUpstream, ref.Host))
	defer cancel()
	unlock, err := ts.recent.Lock(ctx, canonicalTag(ref))
	if err != nil {
		return pulled.TagRecord{}, err
	}
	defer unlock()
	if last, ok := ts.cachedWithin(who, ref, age); ok {
		return last, nil
	}
	sentAt := time.Now()
	root, err := ts.ResolveUpstream(ctx, who, ref)
	return pulled.TagRecord{Root: root, Checked: ts.deps.Clock.At(sentAt)}, err
}

func (ts *Resolver) recentFromMember(
	ctx context.Context, who access.Requester, p peer.ID, ref upstream.Ref, age time.Duration,
) (pulled.TagRecord, error) {
	asking, cancel := context.WithTimeout(ctx, recentTimeout+memberTimeout)
	defer cancel()
	sentAt := time.Now()
	q := recentRequest{Ref: canonicalTag(ref), Age: age.Milliseconds(), Insecure: !ts.verifies(ref)}
	b, err := ts.deps.Net.Request(asking, p, peers.OpRecent, peers.Encode(q))
	if err != nil {
		return pulled.TagRecord{}, err
	}
	said, err := decodeRecentResponse(b)
	if err != nil {
		return pulled.TagRecord{}, err
	}
	if said.Root == nil {
		return pulled.TagRecord{}, api.UpstreamError(&upstream.RateError{Until: ts.deps.Clock.Now().Add(time.Duration(said.RetryAfter) * time.Millisecond)})
	}
	a := answerResponse{Root: said.Root, Age: said.Age}
	ts.hear(p, ref, a, sentAt)
	rec, refusal := ts.recall(who, ref) // a local pull may have a newer answer
	if refusal != nil || rec == nil || rec.Checked.After(ts.deps.Clock.Now()) {
		return pulled.TagRecord{}, errors.New("this node has another answer")
	}
	return ts.fetchDocument(ctx, who, ref, *rec)
}

func decodeRecentResponse(b []byte) (a recentResponse, err error) {
	err = json.Unmarshal(b, &a)
	if err == nil && a.Root != nil {
		err = image.CheckDescriptor(*a.Root)
	}
	if err != nil {
		return a, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	hasValidAge := a.Age >= 0 && a.Age <= MaxAge.Milliseconds()
	isEmpty := a.Root == nil && a.RetryAfter <= 0
	if !hasValidAge || isEmpty {
		return a, fmt.Errorf("%w: invalid tag response", api.ErrMalformed)
	}
	a.RetryAfter = min(a.RetryAfter, maxRetryAfter.Milliseconds())
	return a, nil
}

func decodeRecentRequest(b []byte) (ref upstream.Ref, q recentRequest, err error) {
	if err := json.Unmarshal(b, &q); err != nil {
		return ref, q, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	ref, err = upstream.ParseRef(q.Ref)
	hasValidAge := q.Age > 0 && q.Age <= MaxAge.Milliseconds()
	if err != nil || ref.Tag == "" || !hasValidAge {
		return ref, q, fmt.Errorf("%w: invalid tag request", api.ErrMalformed)
	}
	return ref, q, nil
}

// HandleRecent resolves a tag to a digest for another node of this node's site. It queries the registry if the cached
// result is too old.
func (ts *Resolver) HandleRecent(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	ref, q, err := decodeRecentRequest(req)
	if err != nil {
		return nil, err
	}
	if !ts.mayTell(from, ref, q.Insecure) || ts.deps.Source.IsKnownPrivate(ref) {
		return nil, api.ErrNotFound
	}
	a, err := ts.recentFromRegistry(ctx, forMember(), ref, time.Duration(q.Age)*time.Millisecond)
	if limit, ok := errors.AsType[*upstream.RateError](err); ok && !limit.Busy {
		return peers.Encode(recentResponse{RetryAfter: max(1, limit.Until.Sub(ts.deps.Clock.Now()).Milliseconds())}), nil
	}
	// Only now is it known which endpoint has answered.
	if err != nil || !ts.mayTell(from, ref, q.Insecure) || !ts.isDirect(ref, ts.answerFor(ref).Image) {
		return nil, api.ErrNotFound // the member may be able to reach the registry itself
	}
	root := image.Descriptor{MediaType: a.Root.MediaType, Digest: a.Root.Digest, Size: a.Root.Size}
	return peers.Encode(recentResponse{Root: &root, Age: max(0, ts.deps.Clock.Now().Sub(a.Checked).Milliseconds())}), nil
}
