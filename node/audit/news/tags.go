package news

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// maxDailyQueries limits the tag lookups per registry and day.
	maxDailyQueries = 100
	// maxCachedTags limits the entries in the cache of tag digests. A limit is needed because peers that share this
	// node's site secret can request any tag.
	maxCachedTags = 10_000
	// queryTimeout limits one tag lookup in a registry.
	queryTimeout = 20 * time.Second
)

// tagCache caches the digests of upstream tags, and tracks the daily request budget.
type tagCache struct {
	mu      sync.Mutex
	results *lru.LRU[string, tagResult] // the last lookup of each tag, keyed by HOST/REPO:TAG
	budget  queryBudget
	queryMu iolock.Lock // serializes registry lookups
}

// tagResult is a cached tag lookup. digest is "" if no lookup has succeeded.
type tagResult struct {
	digest digest.Digest
	at     time.Time
}

// queryBudget holds when other registries are next polled for moved tags, and how many requests each has received
// today. It is saved so that a restart resets neither.
type queryBudget struct {
	Next time.Time      `json:"next"` // time of the next poll
	Day  string         `json:"day"`
	Tags map[string]int `json:"tags"` // lookups on Day, by registry host
}

func newTagCache(n *News) *tagCache {
	t := &tagCache{results: lru.New[string, tagResult](maxCachedTags)}
	err := n.state.bucket.View(func(tx kv.Txn) error {
		b, err := tx.Get(budgetKey)
		if err == nil {
			err = json.Unmarshal(b, &t.budget)
		}
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		n.log.Warn("cannot read the registry polling state", "err", err)
	}
	return t
}

// spendBudget reports whether today's budget allows another request to host, and if so counts it.
func (n *News) spendBudget(host string) bool {
	t := n.tags
	t.mu.Lock()
	defer t.mu.Unlock()
	if today := n.deps.Clock.Now().UTC().Format(time.DateOnly); t.budget.Day != today || t.budget.Tags == nil {
		t.budget.Day, t.budget.Tags = today, map[string]int{}
	}
	if t.budget.Tags[host] >= maxDailyQueries {
		return false
	}
	t.budget.Tags[host]++
	return true
}

// saveBudget saves when registries are next polled for moved tags, and how many requests each has received today.
func (n *News) saveBudget(next time.Time) {
	n.tags.mu.Lock()
	n.tags.budget.Next = next.UTC()
	b, err := json.Marshal(n.tags.budget)
	n.tags.mu.Unlock()
	if err == nil {
		err = n.state.bucket.Update(func(tx kv.Txn) error { return tx.Set(budgetKey, b) })
	}
	if err != nil {
		n.log.Warn("cannot save the registry polling state", "err", err)
	}
}

// cachedTag returns the last lookup result for HOST/REPO:TAG, if there is one.
func (n *News) cachedTag(name string) (a tagResult, ok bool) {
	return n.tags.results.Get(name)
}

// recordTag caches d as the digest of the tag name (HOST/REPO:TAG). If d is "", the previous digest is kept.
func (n *News) recordTag(name string, d digest.Digest) {
	n.tags.mu.Lock()
	defer n.tags.mu.Unlock()
	if d == "" {
		last, _ := n.tags.results.Peek(name)
		d = last.digest
	}
	n.tags.results.Set(name, tagResult{d, n.deps.Clock.Now()})
}

// movedItem returns a notification if the tag of an image in list now points to another digest in its registry, and
// nil otherwise. list holds the local images of repo.
func (n *News) movedItem(repo seed.Repo, list []*localImage) *item {
	for _, h := range list {
		now := n.currentDigest(repo, h.tag)
		if now == "" || slices.Contains(h.roots, now) {
			continue
		}
		pulled := func(other *localImage) bool { return other.tag == h.tag && slices.Contains(other.roots, now) }
		if len(h.containers) == 0 && slices.ContainsFunc(list, pulled) {
			continue // the new image is already pulled, and the old one is not running
		}
		ref := n.refOf(repo, h.tag)
		i := &item{NewsItem: api.NewsItem{
			Kind: api.NewsMoved, Ref: ref, Digest: h.digest(), Newer: ref, Command: "docker pull " + ref,
		}, subject: repo.String(), dedupKey: h.tag + "@" + now.String()}
		i.setContainers(h)
		return i
	}
	return nil
}

// currentDigest returns the last known digest of a tag in another registry, or "". A restart empties the tag cache, so
// it then uses the digest saved with the last notification about repo.
func (n *News) currentDigest(repo seed.Repo, tag string) digest.Digest {
	if a, ok := n.cachedTag(repo.String() + ":" + tag); ok && a.digest != "" {
		return a.digest
	}
	of, d, _ := strings.Cut(strings.TrimPrefix(n.state.lastReported(repo), api.NewsMoved+" "), "@")
	if of != tag {
		return ""
	}
	return digest.Digest(d)
}

// head resolves ref with a HEAD request, subject to the daily budget and queryTimeout.
func (n *News) head(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (d digest.Digest, isOpen bool, err error) {
	if n.deps.Upstream == nil || !n.spendBudget(ref.Host) {
		return "", false, errBudgetSpent
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), queryTimeout)
	defer cancel()
	return n.deps.Upstream.Head(ctx, who, ref)
}

// errBudgetSpent means that today's request budget for a registry is used up.
var errBudgetSpent = errors.New("today's request limit for the registry is reached")
