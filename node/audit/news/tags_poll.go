package news

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Op is the p2p request with which site members ask each other for the current digest of a tag:
//
//	{"ref":"docker.io/library/postgres:17"}  → {"digest":"sha256:…"}, or "" if the lookup failed
const Op = "tag-now"

// MaxResponse is the maximum size in bytes of a response to Op.
const MaxResponse = 1 << 10

type (
	tagRequest struct {
		Ref string `json:"ref"`
	}
	tagResponse struct {
		Digest string `json:"digest"`
	}
)

// pollRegistries polls tags until ctx is done, starting some minutes after the call. Random delays keep nodes from
// polling at the same time.
func (n *News) pollRegistries(ctx context.Context) {
	every := n.cfg.Every
	n.tags.mu.Lock()
	next := n.tags.budget.Next
	n.tags.mu.Unlock()
	wait := min(max(next.Sub(n.deps.Clock.Now()), every/72+rand.N(every/12+1)), every*7/6)
	for retry.Sleep(ctx, wait) {
		if !n.deps.Pause.Active() {
			n.pollTags(ctx)
		}
		wait = every*5/6 + rand.N(every/3+1)
		n.saveBudget(n.deps.Clock.Now().Add(wait))
	}
}

// pollTags resolves the tags of local images: those of running images first, then the least recently resolved.
func (n *News) pollTags(ctx context.Context) {
	silent := map[string]bool{} // hosts to skip for the rest of this poll
	for _, w := range n.tagsToPoll(ctx) {
		if silent[w.ref.Host] || ctx.Err() != nil {
			continue
		}
		d, err := n.queryTag(ctx, w.ref)
		if err != nil {
			n.log.Debug("cannot resolve a tag in its registry", "ref", w.ref, "err", err)
		}
		if err != nil && !errors.Is(err, api.ErrRegistryNotFound) && !errors.Is(err, api.ErrRegistryDenied) {
			silent[w.ref.Host] = true // unreachable, rate-limited or over budget
			continue
		}
		n.recordTag(w.ref.String(), d)
	}
	n.invalidate()
	if err := n.scan(ctx); err != nil && ctx.Err() == nil {
		n.log.Warn("cannot look for news of your images", "err", err)
	}
}

// polledTag is an upstream tag to poll, with the fields that set its priority.
type polledTag struct {
	ref     upstream.Ref
	running bool
	last    time.Time
}

func (n *News) tagsToPoll(ctx context.Context) (all []polledTag) {
	n.scanMu.Lock()
	defer n.scanMu.Unlock()
	have, err := n.buildInventory(ctx)
	if err != nil {
		return nil
	}
	known := map[upstream.Ref]int{}
	for repo, list := range have {
		if !upstream.IsHost(string(repo.Author)) || n.state.isMuted(repo) {
			continue
		}
		for _, h := range list {
			ref := upstream.Ref{Host: string(repo.Author), Repo: repo.Name, Tag: h.tag}
			at, ok := known[ref]
			if !ok {
				a, _ := n.cachedTag(ref.String())
				at, known[ref] = len(all), len(all)
				all = append(all, polledTag{ref: ref, last: a.at})
			}
			all[at].running = all[at].running || len(h.containers) > 0
		}
	}
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	slices.SortStableFunc(all, func(a, b polledTag) int {
		if a.running != b.running {
			if a.running {
				return -1
			}
			return 1
		}
		return a.last.Compare(b.last)
	})
	return all
}

// queryTag returns the current digest of tag ref. It asks the peer that queries the registry for this node's whole
// site, and falls back to querying the registry itself.
func (n *News) queryTag(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	if p := n.deps.Site.Leader(ctx, ref); p != "" {
		asking, cancel := context.WithTimeout(ctx, queryTimeout+time.Second)
		d, err := n.queryMember(asking, p, ref)
		cancel()
		if err == nil {
			return d, nil
		}
		n.log.Debug("cannot resolve a tag through a site member", "peer", p, "err", err)
	}
	return n.queryRegistry(ctx, access.As(access.Local), ref)
}

// queryRegistry resolves ref in its registry. It reuses a recent result, such as one fetched for another site member.
func (n *News) queryRegistry(ctx context.Context, who access.Requester, ref upstream.Ref) (digest.Digest, error) {
	n.tags.queryMu.Lock()
	defer n.tags.queryMu.Unlock()
	own, forMembers := ref.String(), "without a login: "+ref.String()
	key := own
	if who.Role != access.Local {
		key = forMembers
	}
	if a, ok := n.cachedTag(key); ok && n.deps.Clock.Now().Sub(a.at).Abs() < n.cfg.Every*3/4 {
		return a.digest, nil
	}
	d, isOpen, err := n.head(ctx, who, ref)
	switch {
	case isOpen:
		n.recordTag(own, d)
		n.recordTag(forMembers, d)
	case !errors.Is(err, errBudgetSpent):
		n.recordTag(key, d)
	}
	return d, err
}

func (n *News) queryMember(ctx context.Context, p peer.ID, ref upstream.Ref) (digest.Digest, error) {
	b, err := n.deps.Net.Request(ctx, p, Op, peers.Encode(tagRequest{ref.String()}))
	if err != nil {
		return "", err
	}
	var r tagResponse
	if err := peers.DecodeStrict(b, &r); err != nil {
		return "", err
	}
	d := digest.Digest(r.Digest)
	if d != "" {
		err = image.CheckDigest(d)
	}
	return d, err
}

// HandleTag answers another node of this node's site with a tag's current digest (see [Op]). One registry request
// serves them all.
func (n *News) HandleTag(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	var q tagRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	ref, err := upstream.ParseRef(q.Ref)
	if err != nil || ref.Tag == "" {
		return nil, fmt.Errorf("%w: the request names no valid tag", api.ErrMalformed)
	}
	if n.cfg.From != FromAll || !n.deps.Site.MayDisclose(from, ref) {
		return nil, api.ErrNotFound
	}
	d, err := n.queryRegistry(ctx, access.As(access.Member), ref)
	if d == "" && err == nil { // the member's own login may get an answer
		return nil, api.ErrNotFound
	}
	if err != nil {
		n.log.Debug("cannot resolve a tag in its registry", "ref", ref, "err", err)
	}
	return peers.Encode(tagResponse{d.String()}), nil
}
