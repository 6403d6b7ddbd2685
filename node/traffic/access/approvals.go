package access

import (
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

const (
	// maxSessions limits the pairs of login and repository. Each token counts as a login.
	maxSessions = 512
	// maxSessionApprovals limits the digests of one session.
	maxSessionApprovals = 512
)

// A Kind says what a request wants from a registry, such as to begin a pull or to read a blob. It decides when the
// registry must be asked for a new approval.
type Kind int

const (
	// Resolve begins a pull, by tag or by digest. While the registry is up, it is asked every time, even if it has just
	// approved the same request.
	Resolve Kind = iota
	// ReadManifest reads a manifest or an index.
	ReadManifest
	// ReadBlob reads a layer or a config.
	ReadBlob
)

// Approvals remembers which digests registries have let each login read. It is safe for concurrent use.
type Approvals struct {
	now func() time.Time

	mu       sync.Mutex // makes finding and creating a session atomic
	sessions *lru.LRU[sessionKey, session]
}

type sessionKey struct{ login, repository string }

// A session holds the approvals of one login for one repository.
type session struct {
	firstUse time.Time
	byDigest *lru.LRU[digest.Digest, time.Time]
}

// NewApprovals returns an empty Approvals.
func NewApprovals(now func() time.Time) *Approvals {
	return &Approvals{now: now, sessions: lru.New[sessionKey, session](maxSessions)}
}

func keyOf(id login.Identity, ref upstream.Ref) sessionKey {
	return sessionKey{id.Key(), ref.Repository()}
}

// Add records that id may read ref.Digest.
func (as *Approvals) Add(id login.Identity, ref upstream.Ref) {
	key := keyOf(id, ref)
	as.mu.Lock()
	defer as.mu.Unlock()
	s, ok := as.sessions.Get(key)
	if !ok {
		s = session{firstUse: as.now(), byDigest: lru.New[digest.Digest, time.Time](maxSessionApprovals)}
		as.sessions.Set(key, s)
	}
	s.byDigest.Set(ref.Digest, as.now())
}

// Has reports whether id got an approval for ref.Digest less than maxAge ago, and its token has not expired.
func (as *Approvals) Has(id login.Identity, ref upstream.Ref, maxAge time.Duration) bool {
	s, ok := as.sessions.Get(keyOf(id, ref))
	if !ok {
		return false
	}
	hasExpiredToken := id.Client.HasToken() && !as.now().Before(id.Client.TokenExpiry(s.firstUse))
	if hasExpiredToken {
		return false
	}
	at, ok := s.byDigest.Get(ref.Digest)
	return ok && as.now().Sub(at).Abs() < maxAge
}

// Remove forgets id's approval for ref.Digest.
func (as *Approvals) Remove(id login.Identity, ref upstream.Ref) {
	if s, ok := as.sessions.Get(keyOf(id, ref)); ok {
		s.byDigest.Delete(ref.Digest)
	}
}

// RemoveAll forgets id's approvals for ref's repository.
func (as *Approvals) RemoveAll(id login.Identity, ref upstream.Ref) {
	as.sessions.Delete(keyOf(id, ref))
}
