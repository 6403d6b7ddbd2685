package access

import (
	"context"
	"io"
	"iter"
	"net/url"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// Registries is the node's client for other registries. To send a request, a caller must first choose with As whose
// credentials it may carry.
type Registries interface {
	// As returns a client that may send the credentials of id, and adds to trace what it really sent. trace may be nil.
	As(id login.Identity, trace *login.Trace) Registry
	// The other methods are those of [upstream.Client].
	Allowances() []upstream.Allowance
	WasLimited(ref upstream.Ref, within time.Duration) bool
	HasLogin(ref upstream.Ref) bool
	IsInner(ctx context.Context, ref upstream.Ref) bool
	IsPrivate(ref upstream.Ref) bool
	Challenge(ref upstream.Ref) string
	MaxConnections() int
	Alias(ref upstream.Ref) string
	Verifies(ref upstream.Ref) bool
	ClientsVerify(ref upstream.Ref) bool
	Route(ctx context.Context, ref upstream.Ref) machine.Route
	IsThisMachine(ctx context.Context, ref upstream.Ref) bool
}

// A Registry sends requests with one identity. Its methods are those of [upstream.Client].
type Registry interface {
	Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	Manifest(ctx context.Context, ref upstream.Ref) (image.Descriptor, []byte, error)
	Blob(ctx context.Context, ref upstream.Ref, d digest.Digest, from, to int64) (io.ReadCloser, error)
	BlobRange(ctx context.Context, d *upstream.Download, from, to int64) (body io.ReadCloser, isWhole bool, err error)
	Document(ctx context.Context, ref upstream.Ref, d digest.Digest, limit int64) ([]byte, error)
	CheckManifest(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	Ping(ctx context.Context, ref upstream.Ref) error
	CheckBlob(ctx context.Context, ref upstream.Ref) error
	Tags(ctx context.Context, ref upstream.Ref, query url.Values) (tags []string, next url.Values, err error)
	Referrers(ctx context.Context, ref upstream.Ref, artifactType string) ([]image.Descriptor, error)
	ReferrerPages(ctx context.Context, ref upstream.Ref, artifactType string) iter.Seq2[[]image.Descriptor, error]
}

// RegistriesOf returns c as Registries.
func RegistriesOf(c *upstream.Client) Registries { return client{c} }

type client struct{ *upstream.Client }

func (c client) As(id login.Identity, trace *login.Trace) Registry { return c.Client.As(id, trace) }

// OriginOf returns the origin of bytes that were downloaded from ref's repository. sent says which credentials the
// requests carried, and which endpoint answered them.
func OriginOf(ctx context.Context, r Registries, ref upstream.Ref, sent login.Sent) Origin {
	o := Origin{Source: FromRegistry, Scope: Public, Repository: ref.Repository()}
	if sent&login.SentElsewhere != 0 {
		o.Source = FromRedirect
	}
	switch {
	case sent&login.SentClient != 0:
		o.Scope = ClientLogin
	case !sent.IsAnonymous():
		o.Scope = NodeLogin
	case sent&login.ViaPassedOnMirror != 0:
		o.Source, o.Scope = FromRedirect, Intranet
	case r.IsInner(context.WithoutCancel(ctx), ref): // a canceled lookup would look like a public address
		o.Scope = Intranet
	}
	return o
}
