package mirror

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/upstream"
)

// A mirror that "dockchain setup" has passed on may hold a login, so outsiders normally get nothing from it. Docker Hub
// is the exception, because its users cannot make up its answers. If Hub shows an anonymous request that a repository
// has a digest, then those bytes are public, whoever sends them. Hub counts no such request as a pull.
//
// Each manifest and each blob needs its own answer. Anybody can list a private layer in a public manifest.

const (
	// mirrorFailureTTL is how long outsiders get all blobs from Docker Hub after the mirror has failed to send one. Hub
	// does not count those as pulls.
	mirrorFailureTTL = time.Hour
	// mirrorStall is how long a request must have waited for the mirror for its cancellation to count as a failure of
	// the mirror.
	mirrorStall = 2 * time.Second
)

func isHub(ref upstream.Ref) bool { return access.HostOf(ref) == "docker.io" }

// mayUseHubMirror reports whether who is an outsider that can get public bytes of ref from a passed-on mirror.
func (p *Puller) mayUseHubMirror(ctx context.Context, who access.Requester, ref upstream.Ref) bool {
	return who.IsOutsider() && isHub(ref) && p.deps.Registries != nil && p.deps.Registries.Route(ctx, ref).HasMirrors
}

// checkAtHub requests one byte of the layer or config ref.Digest from Docker Hub itself, without a login. It returns
// the origin that this proves.
func (p *Puller) checkAtHub(ctx context.Context, ref upstream.Ref) (access.Origin, error) {
	_, sent, err := p.deps.Client.Check(ctx, login.Identity{SkipMirrors: true}, ref, access.ReadBlob)
	if err != nil {
		return access.Origin{}, err
	}
	return access.OriginOf(ctx, p.deps.Registries, ref, sent), nil
}

// errNotFromMirror means that a range of a blob cannot come from a passed-on mirror of Docker Hub, so the caller must
// request it as from any other registry.
var errNotFromMirror = errors.New("the mirror does not send this blob to outsiders")

// askHubMirror sends a request for the blob through the passed-on mirrors, if the requester is an outsider and Docker
// Hub shows that the blob is public. send makes the request. askHubMirror returns the origin of the bytes, or
// errNotFromMirror if the caller must ask in the usual way.
func (b *registryBlob) askHubMirror(
	ctx context.Context, send func(context.Context, access.Registry) error,
) (access.Origin, error) {
	p, ref := b.puller, b.download.Ref
	if p.mirrorFailures.Active(access.HostOf(ref), time.Now()) || !p.mayUseHubMirror(ctx, b.who, ref) {
		return access.Origin{}, errNotFromMirror
	}
	if b.hubOrigin.Load() == nil {
		origin, err := p.checkAtHub(ctx, ref)
		if upstream.IsAway(err) {
			return access.Origin{}, err // the usual request would only wait as long again
		}
		if err != nil {
			return access.Origin{}, errNotFromMirror
		}
		b.hubOrigin.Store(&origin)
	}
	began := time.Now()
	withMirrors := []login.Identity{{Node: p.deps.Client.HasLogin(ref)}} // the mirror may need the node's login
	if _, err := p.deps.Client.ask(ctx, withMirrors, ref, send); err != nil {
		b.noteMirrorError(ctx, began)
		return access.Origin{}, errNotFromMirror
	}
	return *b.hubOrigin.Load(), nil
}

// noteMirrorError handles the failure of a request to the mirror, or of a read of its response, that started at began.
// Outsiders then get blobs from Docker Hub for mirrorFailureTTL. A download also cancels requests that it no longer
// needs, so a cancellation counts only if it came after mirrorStall.
func (b *registryBlob) noteMirrorError(ctx context.Context, began time.Time) {
	if ctx.Err() == nil || time.Since(began) >= mirrorStall {
		b.avoidHubMirror()
	}
}

// avoidHubMirror makes outsiders get blobs from Docker Hub for mirrorFailureTTL. It does nothing unless this download
// was allowed to use the mirror.
func (b *registryBlob) avoidHubMirror() {
	if b.hubOrigin.Load() != nil {
		b.puller.mirrorFailures.Set(access.HostOf(b.download.Ref), time.Now().Add(mirrorFailureTTL))
	}
}

// A mirrorBody is the body of a passed-on mirror's response with a public blob of Docker Hub. If it breaks off, Docker
// Hub sends the rest.
type mirrorBody struct {
	io.ReadCloser
	onError func(began time.Time)
}

func (m mirrorBody) Read(p []byte) (int, error) {
	began := time.Now()
	n, err := m.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		m.onError(began)
	}
	return n, err
}
