package keeper

import (
	"context"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/blobs"
)

const (
	// minClaimed is the size from which a blob is worth waiting for.
	minClaimed = 64 << 10
	// An upload loses its claims to a waiting one unless it brings claimQuantum bytes in each claimTTL.
	claimQuantum, claimTTL = 512 << 10, 10 * time.Second
)

type authorBlob struct {
	author ledger.AuthorID
	blob   digest.Digest
}

// claims lets one session of an author upload a blob, while the others wait for it.
type claims struct {
	mu     sync.Mutex
	byBlob map[authorBlob]*claim
}

type claim struct {
	by    *claimant
	ended chan struct{}
}

// A claimant is one upload. It is an [io.Writer] for the bytes that arrive.
type claimant struct {
	claims *claims
	author ledger.AuthorID

	// claims.mu guards these fields.
	expires time.Time
	bytes   int // since expires was set
}

// take claims all of wants, or none, so that sessions never wait for each other. In that case it first waits until
// the claim in its way may have ended. The caller then checks again what is missing.
func (u *claimant) take(ctx context.Context, wants []blobs.Want) (ok bool) {
	ended, expires := u.tryTake(wants)
	if ended == nil {
		return true
	}
	select {
	case <-ended:
	case <-time.After(time.Until(expires)):
	case <-ctx.Done():
	}
	return false
}

func (u *claimant) tryTake(wants []blobs.Want) (ended <-chan struct{}, expires time.Time) {
	u.claims.mu.Lock()
	defer u.claims.mu.Unlock()
	for _, w := range wants {
		if c := u.claims.byBlob[authorBlob{u.author, w.Digest}]; c != nil && time.Now().Before(c.by.expires) {
			return c.ended, c.by.expires
		}
	}
	u.expires = time.Now().Add(claimTTL)
	for _, w := range wants {
		if w.Size >= minClaimed {
			u.claims.byBlob[authorBlob{u.author, w.Digest}] = &claim{u, make(chan struct{})}
		}
	}
	return nil, time.Time{}
}

func (u *claimant) Write(b []byte) (int, error) {
	u.claims.mu.Lock()
	defer u.claims.mu.Unlock()
	if u.bytes += len(b); u.bytes >= claimQuantum {
		u.bytes, u.expires = 0, time.Now().Add(claimTTL)
	}
	return len(b), nil
}

// release ends those claims on wants that u still has.
func (u *claimant) release(wants ...blobs.Want) {
	u.claims.mu.Lock()
	defer u.claims.mu.Unlock()
	for _, w := range wants {
		key := authorBlob{u.author, w.Digest}
		if c := u.claims.byBlob[key]; c != nil && c.by == u {
			delete(u.claims.byBlob, key)
			close(c.ended)
		}
	}
}
