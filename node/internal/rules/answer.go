package rules

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/people"
)

const (
	// goodFor is how long an answer counts: keys expire.
	goodFor = time.Minute
	// askAgain is how long a refusal counts without news.
	askAgain = 2 * time.Second
	// maxAnswers bounds the answers remembered; beyond it all are forgotten.
	maxAnswers = 10_000
)

// answers are those of the rules, until something is heard that may change them.
type answers struct {
	mu    sync.Mutex
	known map[string]answered
	news  int
}

type answered struct {
	people.Answer
	at time.Time
}

func (a *answers) forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.news++
	a.known = nil
}

func (a *answers) get(key string, now time.Time) (_ people.Answer, ok bool, news int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	was, ok := a.known[key]
	age, limit := now.Sub(was.at).Abs(), goodFor
	if !was.Enough() {
		limit = askAgain
	}
	return was.Answer, ok && age < limit, a.news
}

func (a *answers) set(key string, is people.Answer, now time.Time, news int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.news != news {
		return
	}
	if a.known == nil || len(a.known) >= maxAnswers {
		a.known = map[string]answered{}
	}
	a.known[key] = answered{is, now}
}

// answer counts the signatures on an image for a rule. What is here is asked first. Only if
// that is not enough, others are: the registry of the image for what cosign signed, and peers
// for what the missing people said since.
func (approver *Approver) answer(ctx context.Context, trust *people.Trust, changes int, r people.Rule, u Use) people.Answer {
	key := fmt.Sprint(changes, r.Images, " ", r.As, " ", u.Publisher, u.Outside, strings.Join(u.Repositories, ","), u.digests())
	a, known, news := approver.seen.get(key, approver.Now())
	if known {
		return a
	}
	a = trust.Answer(r, approver.said(ctx, trust, r, u), approver.Now())
	if !a.Enough() {
		a = approver.askOthers(ctx, trust, r, u)
	}
	if ctx.Err() == nil {
		approver.seen.set(key, a, approver.Now(), news)
	}
	return a
}

// askOthers looks for signatures that are not here.
func (approver *Approver) askOthers(ctx context.Context, trust *people.Trust, r people.Rule, u Use) people.Answer {
	var wg sync.WaitGroup
	var fromRegistry []people.Said
	var why error
	wg.Go(func() { fromRegistry, why = approver.cosigned(ctx, trust, r, u) })
	unread := approver.learn(ctx, trust.PeopleOf(r))
	approver.checkNamespace(ctx, trust.PeopleOf(r), u)
	wg.Wait()
	a := trust.Answer(r, append(approver.said(ctx, trust, r, u), fromRegistry...), approver.Now())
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
