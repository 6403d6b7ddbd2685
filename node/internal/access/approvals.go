package access

import (
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// maxSessions limits the pairs of login and repository. Each token counts as a login.
	maxSessions = 512
	// maxSessionApprovals limits the tags and digests of one session.
	maxSessionApprovals = 512
)

// approvals remembers what registries have let each login read.
type approvals struct {
	loginValid time.Duration

	mu       sync.Mutex // makes finding and creating a session atomic
	sessions *cache.LRU[sessionKey, session]
}

type sessionKey struct{ login, repository string }

// A session holds the approvals of one login for one repository.
type session struct {
	firstUse    time.Time
	byReference *cache.LRU[string, Approval] // by tag and by digest
}

func newApprovals(loginValid time.Duration) *approvals {
	return &approvals{loginValid: loginValid, sessions: cache.New[sessionKey, session](maxSessions)}
}

func keyOf(c login.Identity, ref upstream.Ref) sessionKey {
	return sessionKey{c.Key(), ref.Repository()}
}

func referenceOf(ref upstream.Ref) string { return ref.Tag + ref.Digest.String() }

func (as *approvals) add(c login.Identity, ref upstream.Ref, a Approval) {
	key := keyOf(c, ref)
	as.mu.Lock()
	defer as.mu.Unlock()
	s, ok := as.sessions.Get(key)
	if !ok {
		s = session{firstUse: a.Time, byReference: cache.New[string, Approval](maxSessionApprovals)}
		as.sessions.Set(key, s)
	}
	if last, _ := s.byReference.Peek(referenceOf(ref)); !last.SentAt.After(a.SentAt) {
		s.byReference.Set(referenceOf(ref), a)
	}
	s.byReference.Set(a.Digest.String(), a)
}

// find returns c's last approval for ref, and reports whether it still counts during an outage. The approval is zero
// if there is none, or if c's token has expired.
func (as *approvals) find(c login.Identity, ref upstream.Ref, now time.Time) (_ Approval, outlastsOutage bool) {
	s, ok := as.sessions.Get(keyOf(c, ref))
	if !ok || c.Client.HasToken() && !now.Before(c.Client.TokenExpiry(s.firstUse)) {
		return Approval{}, false
	}
	a, ok := s.byReference.Get(referenceOf(ref))
	return a, ok && now.Sub(a.Time).Abs() < as.loginValid
}

// remove forgets c's approval for ref, and for the digest that it resolved to.
func (as *approvals) remove(c login.Identity, ref upstream.Ref) {
	if s, ok := as.sessions.Get(keyOf(c, ref)); ok {
		a, _ := s.byReference.Peek(referenceOf(ref))
		s.byReference.Delete(referenceOf(ref))
		s.byReference.Delete(a.Digest.String())
	}
}

// removeAll forgets c's approvals for ref's repository.
func (as *approvals) removeAll(c login.Identity, ref upstream.Ref) { as.sessions.Delete(keyOf(c, ref)) }
