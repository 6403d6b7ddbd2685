package tags

import (
	"context"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

var errNoLogin = fmt.Errorf("%w: no login is known", api.ErrRegistryDenied)

// probeClient sends the requests that test for an outage to real registries. It implements probeTarget.
type probeClient struct {
	registries access.Registries // nil if the node is offline
	restricted *access.Repositories
	answers    *Answers
	accepted   *lru.LRU[string, acceptedLogin] // by repository; never written to the disk
}

// An acceptedLogin is a login, and a manifest that the registry has let it read.
type acceptedLogin struct {
	id       login.Identity
	manifest digest.Digest
}

func (c probeClient) ping(ctx context.Context, ref upstream.Ref) error {
	if c.registries == nil {
		return api.ErrOffline
	}
	return c.registries.As(login.Identity{Node: true}, nil).Ping(ctx, ref) // with the client certificate
}

func (c probeClient) askAnonymously(ctx context.Context, ref upstream.Ref) error {
	return c.ask(ctx, login.Identity{}, ref)
}

func (c probeClient) askWithLogin(ctx context.Context, ref upstream.Ref) error {
	last, isKnown := c.accepted.Get(ref.Repository())
	if isKnown && last.id.Client.TokenExpiry(time.Now()).After(time.Now()) { // some registries fail on an expired token
		err := c.ask(ctx, last.id, access.WithDigest(ref, last.manifest))
		if outcomeOf(err) != refused {
			return err
		}
	}
	c.accepted.Delete(ref.Repository()) // repeating a wrong password could lock the account
	a := c.answers.get(ref.Repository())
	if c.registries == nil || a.Image == nil || a.Node != nil || !c.registries.HasLogin(ref) {
		return errNoLogin
	}
	return c.ask(ctx, login.Identity{Node: true}, access.WithDigest(ref, a.Image.Root.Digest))
}

// tokenServerFailsAll tells a token server that is down from one that answers 500 only to anonymous requests. It asks
// for a new token if it has a password, because a client's token or a cached one works without that server. Otherwise
// the server counts as down if it used to answer anonymous requests. It also does if this node has read nothing with a
// client's login, because the probes of the member that has the image then decide.
func (c probeClient) tokenServerFailsAll(ctx context.Context, ref upstream.Ref) bool {
	a := c.answers.get(ref.Repository())
	id := login.Identity{Node: true, Fresh: true}
	switch last, isKnown := c.accepted.Get(ref.Repository()); {
	case isKnown && !last.id.Client.HasToken():
		id.Client = last.id.Client
	case !c.registries.HasLogin(ref):
		return a.Anonymous != nil || !c.restricted.Has(ref)
	case a.Node != nil:
		return false // repeating a wrong password could lock the account
	}
	err := c.ask(ctx, id, ref)
	return response.Of(err).FromTokenServer && faultOf(err) == serverError
}

func (c probeClient) ask(ctx context.Context, id login.Identity, ref upstream.Ref) error {
	if c.registries == nil {
		return api.ErrOffline
	}
	_, err := c.registries.As(id, nil).CheckManifest(ctx, ref)
	return err
}
