package mirror

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// A mirror that "dockchain setup" has passed on may hold a login, so outsiders normally get nothing from it. Docker Hub
// is the exception, because its users cannot make up its answers. If Hub shows an anonymous request that a repository
// has a digest, then those bytes are public, whoever sends them. Hub counts no such request as a pull.
//
// Hub counts only downloads of manifests. So outsiders' manifests and indexes come from the mirror, and their layers
// and configs from Hub, where a slow or damaged mirror cannot affect them.
//
// Each blob that a mirror has sent needs its own answer. Anybody can list a private layer in a public manifest.

// hubMirrorWait is how long an outsider waits for a manifest from the mirror before the node asks Docker Hub.
const hubMirrorWait = 2 * time.Second

func isHub(ref upstream.Ref) bool { return access.HostOf(ref) == "docker.io" }

// mayUseHubMirror reports whether a configured mirror of Docker Hub may supply ref's public manifests to who, a client
// that may read only public images.
func (p *Puller) mayUseHubMirror(ctx context.Context, who access.Requester, ref upstream.Ref) bool {
	return who.IsOutsider() && isHub(ref) && p.deps.Registries != nil && p.deps.Registries.Route(ctx, ref).HasMirrors
}

// checkAtHub asks Docker Hub itself whether it offers the layer or config ref.Digest without a login. It returns the
// origin that this proves.
func (p *Puller) checkAtHub(ctx context.Context, ref upstream.Ref) (access.Origin, error) {
	_, sent, err := p.deps.Client.Check(ctx, login.Identity{SkipMirrors: true}, ref, access.ReadBlob)
	if err != nil {
		return access.Origin{}, err
	}
	return access.OriginOf(ctx, p.deps.Registries, ref, sent), nil
}
