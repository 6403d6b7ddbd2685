package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// digestLookupTimeout bounds the time for which a person waits for a registry.
const digestLookupTimeout = 20 * time.Second

// DigestOf asks a registry what a name means now, as a pull does. For a pull an old answer is
// better than none; but here somebody is about to sign it.
func (p *Puller) DigestOf(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, digestLookupTimeout, fmt.Errorf("%w: the registry does not answer", errdefs.ErrUpstream))
	defer cancel()
	if ref.Digest != "" || p.deps.Upstream == nil {
		got, err := p.pullUpstream(ctx, transfers.PullRequest{Target: ref.String()})
		return got.Root.Digest, wrapTimeout(ctx, err)
	}
	root, err := p.tags.ResolveUpstream(ctx, ref)
	if err == nil {
		return root.Digest, p.deps.Grants.add(ref.Name(), root)
	}
	last, known := p.CachedTag(ref)
	if known && errors.Is(err, errdefs.ErrUpstream) {
		err = fmt.Errorf("%w; the last time, it was %s; name the digest to sign that", err, last.Root.Digest)
	}
	return "", wrapTimeout(ctx, err)
}

// wrapTimeout says that a registry took too long, where that is why.
func wrapTimeout(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// NamesOf are the names, HOST/REPO, by which an image was pulled.
func (p *Puller) NamesOf(d digest.Digest) (names []string, err error) {
	err = p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range tx.Each(ImageKey, "") {
			if name, ok := strings.CutSuffix(key, "@"+d.String()); ok {
				names = append(names, name)
			}
		}
		return tx.Err()
	})
	return names, err
}
