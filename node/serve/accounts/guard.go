package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/dockchains/dockchain/internal/lru"
)

const (
	// decisionTTL is how long a user's groups are remembered.
	decisionTTL = time.Minute
	// maxDecisions and maxRefused limit the users that are remembered. One account has thousands of subordinate ids.
	maxDecisions, maxRefused = 1000, 20
)

// A Guard separates the requests of admitted accounts from those of the others. It is safe for concurrent use.
type Guard struct {
	policy  Policy
	sockets *socketTable

	deciding  singleflight.Group
	decisions *lru.LRU[uint32, datedDecision]
	refused   *lru.LRU[ID, struct{}]
}

type datedDecision struct {
	decision
	at time.Time
}

// A socket is an entry in the kernel's table of TCP sockets.
type socket struct {
	state      uint8
	uid, inode uint32
}

// NewGuard returns a Guard for the connections of this machine. It tests the lookup, and fails if the
// system cannot tell who owns a socket. listener is the address of a TCP listener, which the test uses on Linux.
func NewGuard(policy Policy, listener net.Addr) (*Guard, error) {
	sockets, err := openSocketTable(listener)
	if err != nil {
		return nil, fmt.Errorf("finding the owners of sockets: %w", err)
	}
	return &Guard{
		policy:    policy,
		sockets:   sockets,
		decisions: lru.New[uint32, datedDecision](maxDecisions),
		refused:   lru.New[ID, struct{}](maxRefused),
	}, nil
}

// Close releases g's socket.
func (g *Guard) Close() error { return g.sockets.close() }

// A client is the other end of a connection.
type client struct {
	uid uint32
	// isNode means that the node has connected to itself.
	isNode bool
	// err says why the socket was not found.
	err error
}

type clientKey struct{}

// ConnContext is for [http.Server.ConnContext]. The connection's first request looks up its client.
func (g *Guard) ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, clientKey{}, sync.OnceValue(func() client { return g.lookUp(c) }))
}

func clientOf(req *http.Request) client {
	lookUp, ok := req.Context().Value(clientKey{}).(func() client)
	if !ok {
		return client{err: errors.New("the server lacks Guard.ConnContext")}
	}
	return lookUp()
}

func (g *Guard) lookUp(c net.Conn) client {
	s, err := g.sockets.clientOf(c)
	if err != nil {
		return client{err: err}
	}
	sharesID := s.uid == sharedUID && g.policy.Owner == sharedUID
	return client{uid: s.uid, isNode: sharesID && s.isInThisProcess()}
}

// Route passes each request to admitted or others, by the account that has connected. A client that cannot be
// identified is not admitted, because any account can hide its socket by closing it.
func (g *Guard) Route(admitted, others http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if g.admits(clientOf(req)) {
			admitted.ServeHTTP(w, req)
			return
		}
		others.ServeHTTP(w, req)
	})
}

func (g *Guard) admits(c client) bool {
	if c.err != nil {
		return false
	}
	return c.isNode || g.policy.isOwner(c.uid) || g.decide(c.uid).isAdmitted
}

// decide is [Policy.decide] with a cache.
func (g *Guard) decide(uid uint32) decision {
	if known, ok := g.decisions.Get(uid); ok && time.Since(known.at) < decisionTTL {
		return known.decision
	}
	d, _, _ := g.deciding.Do(ID{Number: uid}.number(), func() (any, error) {
		d := g.policy.decide(uid)
		g.decisions.Set(uid, datedDecision{d, time.Now()})
		if d.isAdmitted {
			g.refused.Delete(d.user)
		}
		return d, nil
	})
	return d.(decision)
}

// Refuse records that the client of req was refused for its account. It returns the reason, with advice.
func (g *Guard) Refuse(req *http.Request) string {
	c := clientOf(req)
	if c.err != nil {
		return "this node cannot tell which user has connected, so it gives only public images; " +
			"to allow more, set local_users to all, and restart the node"
	}
	user := g.decide(c.uid).user
	g.refused.Set(user, struct{}{})
	g.decisions.Delete(c.uid) // so that following the advice takes effect at once
	return fmt.Sprintf("user %s may pull only public images from this node; to allow more, %s", user, g.Advice(user))
}

// Refused returns the users who were refused last, and have not been admitted since.
func (g *Guard) Refused() (users []ID) {
	for user := range g.refused.All() {
		users = append(users, user)
	}
	slices.SortFunc(users, func(a, b ID) int { return cmp.Compare(a.Number, b.Number) })
	return users
}

// Advice says how to admit user.
func (g *Guard) Advice(user ID) string { return g.policy.advice(user) }
