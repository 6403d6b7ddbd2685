package tags

import (
	"context"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

var errNoLogin = fmt.Errorf("%w: no login is known", upstream.ErrDenied)

// probeClient sends the requests that test for an outage to real registries. It implements probeTarget.
type probeClient struct {
	registries access.Registries // nil if the node is offline
	answers    *Answers
	accepted   *cache.LRU[string, acceptedLogin] // by repository; never written to the disk
}

// An acceptedLogin is a login, and a manifest that the registry has let it read.
type acceptedLogin struct {
	id       login.Identity
	manifest digest.Digest
}

func (c probeClient) ping(ctx context.Context, ref upstream.Ref) error {
	if c.registries == nil {
		return errdefs.ErrOffline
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

func (c probeClient) ask(ctx context.Context, id login.Identity, ref upstream.Ref) error {
	if c.registries == nil {
		return errdefs.ErrOffline
	}
	_, err := c.registries.As(id, nil).CheckManifest(ctx, ref)
	return err
}
