package compat

import (
	"context"
	"io"
	"iter"
	"net/url"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// Registries adapts the registry client of another program. It cannot choose or see the credentials that an unknown
// client sends. So all content counts as private, unless the client can say that it has no login.
func Registries(u mirror.Upstream) access.Registries {
	switch u := u.(type) {
	case nil:
		return nil
	case *upstream.Client:
		return access.RegistriesOf(u)
	}
	return foreignClient{client: u}
}

// A foreignClient implements access.Registries and access.Registry. Where it can, it uses the methods that its client
// shares with [upstream.Client].
type foreignClient struct {
	client mirror.Upstream
	id     login.Identity
	trace  *login.Trace
}

func (c foreignClient) As(id login.Identity, trace *login.Trace) access.Registry {
	return foreignClient{c.client, id, trace}
}

func (c foreignClient) Allowances() []upstream.Allowance {
	if u, ok := c.client.(interface{ Allowances() []upstream.Allowance }); ok {
		return u.Allowances()
	}
	return nil
}

func (c foreignClient) WasLimited(ref upstream.Ref, within time.Duration) bool {
	u, ok := c.client.(interface {
		WasLimited(upstream.Ref, time.Duration) bool
	})
	return ok && u.WasLimited(ref, within)
}

func (c foreignClient) HasLogin(ref upstream.Ref) bool {
	u, ok := c.client.(interface{ HasLogin(upstream.Ref) bool })
	return !ok || u.HasLogin(ref)
}

func (c foreignClient) IsInner(ctx context.Context, ref upstream.Ref) bool {
	u, ok := c.client.(interface {
		IsInner(context.Context, upstream.Ref) bool
	})
	return !ok || u.IsInner(ctx, ref)
}

func (c foreignClient) IsPrivate(ref upstream.Ref) bool {
	u, ok := c.client.(interface{ IsPrivate(upstream.Ref) bool })
	return ok && u.IsPrivate(ref)
}

func (foreignClient) Challenge(upstream.Ref) string { return "" }

// MaxConnections returns 1, because an unknown client may download a blob from its start for each range.
func (foreignClient) MaxConnections() int { return 1 }

// begin returns the client as a T, if it is one and may be used for c's identity, and the context for one request.
func begin[T any](ctx context.Context, c foreignClient, ref upstream.Ref) (context.Context, T, error) {
	u, ok := c.client.(T)
	switch {
	case !ok:
		return ctx, u, upstream.ErrNotFound
	case !c.HasLogin(ref):
		return ctx, u, nil
	case !c.id.Node:
		return ctx, u, upstream.ErrDenied
	}
	c.trace.Add(login.SentNode | login.SentElsewhere)
	return ctx, u, nil
}

func (c foreignClient) Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	ctx, u, err := begin[mirror.Upstream](ctx, c, ref)
	if err != nil {
		return "", err
	}
	return u.Head(ctx, ref)
}

func (c foreignClient) Manifest(ctx context.Context, ref upstream.Ref) (image.Descriptor, []byte, error) {
	ctx, u, err := begin[mirror.Upstream](ctx, c, ref)
	if err != nil {
		return image.Descriptor{}, nil, err
	}
	return u.Manifest(ctx, ref)
}

func (c foreignClient) Blob(
	ctx context.Context, ref upstream.Ref, d digest.Digest, from, to int64,
) (io.ReadCloser, error) {
	ctx, u, err := begin[mirror.Upstream](ctx, c, ref)
	if err != nil {
		return nil, err
	}
	return u.Blob(ctx, ref, d, from, to)
}

func (c foreignClient) BlobRange(
	ctx context.Context, d *upstream.Download, from, to int64,
) (body io.ReadCloser, isWhole bool, err error) {
	body, err = c.Blob(ctx, d.Ref, d.Ref.Digest, from, to)
	return body, false, err
}

func (c foreignClient) CheckManifest(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	d, _, err := c.Manifest(ctx, ref)
	return d.Digest, err
}

func (c foreignClient) CheckBlob(ctx context.Context, ref upstream.Ref) error {
	body, err := c.Blob(ctx, ref, ref.Digest, 0, 1)
	if err != nil {
		return err
	}
	return body.Close()
}

func (c foreignClient) Document(ctx context.Context, ref upstream.Ref, d digest.Digest, limit int64) ([]byte, error) {
	ctx, u, err := begin[interface {
		Document(context.Context, upstream.Ref, digest.Digest, int64) ([]byte, error)
	}](ctx, c, ref)
	if err != nil {
		return nil, err
	}
	return u.Document(ctx, ref, d, limit)
}

func (c foreignClient) Tags(ctx context.Context, ref upstream.Ref, query url.Values) ([]string, url.Values, error) {
	ctx, u, err := begin[interface {
		Tags(context.Context, upstream.Ref, url.Values) ([]string, url.Values, error)
	}](ctx, c, ref)
	if err != nil {
		return nil, nil, err
	}
	return u.Tags(ctx, ref, query)
}

func (c foreignClient) Referrers(ctx context.Context, ref upstream.Ref, kind string) ([]image.Descriptor, error) {
	ctx, u, err := begin[interface {
		Referrers(context.Context, upstream.Ref, string) ([]image.Descriptor, error)
	}](ctx, c, ref)
	if err != nil {
		return nil, err
	}
	return u.Referrers(ctx, ref, kind)
}

func (c foreignClient) ReferrerPages(
	ctx context.Context, ref upstream.Ref, kind string,
) iter.Seq2[[]image.Descriptor, error] {
	return func(yield func([]image.Descriptor, error) bool) { yield(c.Referrers(ctx, ref, kind)) }
}

// Ping succeeds: the errors of such a client are taken at their word.
func (foreignClient) Ping(context.Context, upstream.Ref) error { return nil }

// Verifies returns true: a program that brings its own client answers for that client's connections.
func (foreignClient) Verifies(upstream.Ref) bool { return true }

func (foreignClient) Alias(upstream.Ref) string { return "" }

func (foreignClient) IsThisMachine(context.Context, upstream.Ref) bool { return false }

func (foreignClient) Route(context.Context, upstream.Ref) machine.Route {
	return machine.Route{VerifiesServer: true}
}

func (foreignClient) ClientsVerify(upstream.Ref) bool { return false }
