package trustpolicy

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/author/people"
)

const (
	// approvalTTL is how long the node caches that an image meets a signature rule. It is limited because keys expire.
	approvalTTL = time.Minute
	// refusalTTL is how long the node caches that an image fails a signature rule, unless a new log entry clears the
	// cache.
	refusalTTL = 2 * time.Second
	// maxDecisions limits the cached results of checking an image against a signature rule.
	maxDecisions = 10_000
)

// A decisionCache caches whether images meet the user's signature rules, until a log entry arrives that may change the
// results.
type decisionCache struct {
	mu         sync.Mutex
	entries    *lru.LRU[string, cachedDecision]
	generation int
}

type cachedDecision struct {
	people.Answer
	at time.Time
}

func (a *decisionCache) invalidate() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.generation++
	a.entries.Clear()
}

func (a *decisionCache) get(key string, now time.Time) (_ people.Answer, ok bool, generation int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	was, ok := a.entries.Get(key)
	age, limit := now.Sub(was.at).Abs(), approvalTTL
	if !was.Enough() {
		limit = refusalTTL
	}
	return was.Answer, ok && age < limit, a.generation
}

func (a *decisionCache) set(key string, is people.Answer, now time.Time, generation int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.generation != generation {
		return
	}
	a.entries.Set(key, cachedDecision{is, now})
}

// evaluateRule checks an image's signatures against r. It tries local signatures first. If they are not enough, it
// fetches cosign signatures from the registry and the signers' logs from peers. changes is the policy's version
// number, which is part of the key under which the result is cached.
func (ap *Approver) evaluateRule(ctx context.Context, trust *people.Trust, changes int, r people.Rule, u Use) people.Answer {
	if owner := ap.signingOwner(ctx, trust.PeopleOf(r), u); owner != "" {
		ap.deps.Syncer.AskKeeperIfStale(ctx, owner) // as for a pull of her release; new entries clear the cache
	}
	key := fmt.Sprint(changes, r.Images, " ", r.As, " ", u.Publisher, u.Outside, strings.Join(u.Repositories, ","), u.digests())
	a, known, generation := ap.decisions.get(key, ap.deps.Clock.Now())
	if known {
		return a
	}
	a = trust.Answer(r, ap.localSignatures(ctx, trust, r, u), ap.deps.Clock.Now())
	if !a.Enough() {
		a = ap.fetchSignatures(ctx, trust, r, u)
	}
	if ctx.Err() == nil {
		ap.decisions.set(key, a, ap.deps.Clock.Now(), generation)
	}
	return a
}

// fetchSignatures fetches signatures on image u from its registry and from peers. It returns whether they, together
// with those already stored, satisfy the rule r.
func (ap *Approver) fetchSignatures(ctx context.Context, trust *people.Trust, r people.Rule, u Use) people.Answer {
	var wg sync.WaitGroup
	var fromRegistry []people.Said
	var why error
	wg.Go(func() {
		fromRegistry, why = ap.cosignSignatures(ctx, trust.PeopleOf(r), u, Signatures.CosignSignatures)
	})
	ap.syncLogs(ctx, trust.PeopleOf(r))
	ap.checkNamespace(ctx, trust.PeopleOf(r), u)
	owner := ap.signingOwner(ctx, trust.PeopleOf(r), u)
	if owner != "" {
		ap.deps.Syncer.AskKeeperForNews(ctx, owner) // she may have released it a moment ago
	}
	wg.Wait()
	answer := func() people.Answer {
		return trust.Answer(r, append(ap.localSignatures(ctx, trust, r, u), fromRegistry...), ap.deps.Clock.Now())
	}
	a := answer()
	if !a.Enough() {
		ap.syncFromHolders(ctx, trust.PeopleOf(r), u)
		a = answer()
	}
	if a.Enough() {
		return a
	}
	unread := ap.withMissingLogs(trust.PeopleOf(r))
	for i := range a.Signers {
		s := &a.Signers[i]
		if s.Word == people.Missing && s.Why == "" && unread[s.Name] {
			s.Why = "nobody could be asked what " + s.Name + " signed"
		}
	}
	if owner != "" {
		a.Unsure = ap.deps.Catalog.Outdated(owner)
	} else if err := ap.deps.Catalog.Claims().NamespaceFailure(u.Repositories[0]); err != nil {
		a.Unsure = err.Error()
	}
	if why != nil {
		where := "in its registry"
		if u.Outside == "" {
			where = "published with it"
		}
		a.Unsure = fmt.Sprintf("cannot read the signatures %s: %v", where, why)
	}
	return a
}
