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

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// maxDailyQueries is how many tags a registry is asked for in a day.
	maxDailyQueries = 100
	// maxCachedTags bounds the remembered answers. Members of the site can ask for any tag.
	maxCachedTags = 10_000
	// queryTimeout is how long a registry may take.
	queryTimeout = 20 * time.Second
)

// tagCache are what other registries say that tags are.
type tagCache struct {
	mu      sync.Mutex
	results *cache.LRU[string, tagResult] // by HOST/REPO:TAG
	budget  queryBudget
	queryMu sync.Mutex // question at a time
}

// tagResult is what a registry said; Digest is "" where it said nothing.
type tagResult struct {
	digest digest.Digest
	at     time.Time
}

// queryBudget is how often registries were asked, which a restart does not begin anew.
type queryBudget struct {
	Next time.Time      `json:"next"` // when they are asked again
	Day  string         `json:"day"`
	Tags map[string]int `json:"tags"` // on that day, by host
}

func newTagCache(n *News) *tagCache {
	t := &tagCache{results: cache.New[string, tagResult](maxCachedTags)}
	err := n.state.bucket.View(func(tx kv.Txn) error {
		b, err := tx.Get(budgetKey)
		if err == nil {
			err = json.Unmarshal(b, &t.budget)
		}
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		n.log.Warn("cannot read when registries were asked", "err", err)
	}
	return t
}

// spendBudget counts a question, and tells whether the registry may be asked.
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

// saveBudget writes down when registries are asked again, and how often they were.
func (n *News) saveBudget(next time.Time) {
	n.tags.mu.Lock()
	n.tags.budget.Next = next.UTC()
	b, err := json.Marshal(n.tags.budget)
	n.tags.mu.Unlock()
	if err == nil {
		err = n.state.bucket.Update(func(tx kv.Txn) error { return tx.Set(budgetKey, b) })
	}
	if err != nil {
		n.log.Warn("cannot save when registries were asked", "err", err)
	}
}

// cachedTag is what a registry said last of a tag; ok is false where that is not known.
func (n *News) cachedTag(name string) (a tagResult, ok bool) {
	return n.tags.results.Get(name)
}

// recordTag notes what a registry says. Where it says nothing, what it said before stands.
func (n *News) recordTag(name string, d digest.Digest) {
	n.tags.mu.Lock()
	defer n.tags.mu.Unlock()
	if d == "" {
		last, _ := n.tags.results.Peek(name)
		d = last.digest
	}
	n.tags.results.Set(name, tagResult{d, n.deps.Clock.Now()})
}

// movedItem tells of a repository in another registry that the tag of an image is another one now.
func (n *News) movedItem(repo images.Repo, list []*localImage) *Item {
	for _, h := range list {
		now := n.currentDigest(repo, h.tag)
		if now == "" || slices.Contains(h.roots, now) {
			continue
		}
		pulled := func(other *localImage) bool { return other.tag == h.tag && slices.Contains(other.roots, now) }
		if len(h.containers) == 0 && slices.ContainsFunc(list, pulled) {
			continue // the new one is here, and nobody runs the old one
		}
		ref := n.refOf(repo, h.tag)
		i := &Item{
			Kind: Moved, Ref: ref, Digest: h.digest(), Newer: ref, Command: "docker pull " + ref,
			subject: repo.String(), dedupKey: h.tag + "@" + now.String(),
		}
		i.setContainers(h)
		return i
	}
	return nil
}

// currentDigest is the image that a tag is, as far as is known: after a restart, as it was reported.
func (n *News) currentDigest(repo images.Repo, tag string) digest.Digest {
	if a, ok := n.cachedTag(repo.String() + ":" + tag); ok && a.digest != "" {
		return a.digest
	}
	of, d, _ := strings.Cut(strings.TrimPrefix(n.state.lastReported(repo), Moved+" "), "@")
	if of != tag {
		return ""
	}
	return digest.Digest(d)
}

// head asks a registry, within bounds. Whatever keeps it from answering is no news.
func (n *News) head(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	if n.deps.Upstream == nil || !n.spendBudget(ref.Host) {
		return "", errBudgetSpent
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), queryTimeout)
	defer cancel()
	return n.deps.Upstream.Head(ctx, ref)
}

// errBudgetSpent: the registry was asked often enough today.
var errBudgetSpent = errors.New("the registry is not asked any more today")
