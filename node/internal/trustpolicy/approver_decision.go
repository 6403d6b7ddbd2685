package trustpolicy

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/people"
)

const (
	// approvalTTL is how long an answer counts: keys expire.
	approvalTTL = time.Minute
	// refusalTTL is how long a refusal counts without news.
	refusalTTL = 2 * time.Second
	// maxDecisions bounds the answers remembered; beyond it all are forgotten.
	maxDecisions = 10_000
)

// decisionCache are those of the rules, until something is heard that may change them.
type decisionCache struct {
	mu         sync.Mutex
	entries    map[string]cachedDecision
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
	a.entries = nil
}

func (a *decisionCache) get(key string, now time.Time) (_ people.Answer, ok bool, news int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	was, ok := a.entries[key]
	age, limit := now.Sub(was.at).Abs(), approvalTTL
	if !was.Enough() {
		limit = refusalTTL
	}
	return was.Answer, ok && age < limit, a.generation
}

func (a *decisionCache) set(key string, is people.Answer, now time.Time, news int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.generation != news {
		return
	}
	if a.entries == nil || len(a.entries) >= maxDecisions {
		a.entries = map[string]cachedDecision{}
	}
	a.entries[key] = cachedDecision{is, now}
}

// evaluateRule counts the signatures on an image for a rule. What is here is asked first. Only if
// that is not enough, others are: the registry of the image for what cosign signed, and peers
// for what the missing people said since.
func (approver *Approver) evaluateRule(ctx context.Context, trust *people.Trust, changes int, r people.Rule, u Use) people.Answer {
	key := fmt.Sprint(changes, r.Images, " ", r.As, " ", u.Publisher, u.Outside, strings.Join(u.Repositories, ","), u.digests())
	a, known, news := approver.decisions.get(key, approver.deps.Clock.Now())
	if known {
		return a
	}
	a = trust.Answer(r, approver.localSignatures(ctx, trust, r, u), approver.deps.Clock.Now())
	if !a.Enough() {
		a = approver.fetchSignatures(ctx, trust, r, u)
	}
	if ctx.Err() == nil {
		approver.decisions.set(key, a, approver.deps.Clock.Now(), news)
	}
	return a
}

// fetchSignatures looks for signatures that are not here.
func (approver *Approver) fetchSignatures(ctx context.Context, trust *people.Trust, r people.Rule, u Use) people.Answer {
	var wg sync.WaitGroup
	var fromRegistry []people.Said
	var why error
	wg.Go(func() { fromRegistry, why = approver.cosignSignatures(ctx, trust, r, u) })
	unread := approver.syncLogs(ctx, trust.PeopleOf(r))
	approver.checkNamespace(ctx, trust.PeopleOf(r), u)
	wg.Wait()
	a := trust.Answer(r, append(approver.localSignatures(ctx, trust, r, u), fromRegistry...), approver.deps.Clock.Now())
	if a.Enough() {
		return a
	}
	for i := range a.Signers {
		s := &a.Signers[i]
		if s.Word == people.Missing && s.Why == "" && unread[s.Name] {
			s.Why = "nobody could be asked what " + s.Name + " signed"
		}
	}
	if why != nil {
		a.Unsure = fmt.Sprintf("cannot read the signatures in its registry: %v", why)
	}
	return a
}
