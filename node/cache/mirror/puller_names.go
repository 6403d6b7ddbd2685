package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// digestLookupTimeout limits how long a command waits for the digest of a tag.
const digestLookupTimeout = 20 * time.Second

var errNoAnswer = fmt.Errorf("%w: the registry does not answer", api.ErrUpstream)

// DigestOf resolves ref to its current digest in the registry. Unlike a pull, it never falls back to a stale result,
// because the user may be about to sign the digest.
func (p *Puller) DigestOf(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, digestLookupTimeout, errNoAnswer)
	defer cancel()
	if ref.Digest != "" || p.deps.Registries == nil {
		got, err := p.pullUpstream(ctx, access.As(access.Local), transfers.PullRequest{Target: ref.String()})
		return got.Root.Digest, wrapTimeout(ctx, err)
	}
	root, err := p.deps.Tags.ResolveUpstream(ctx, access.As(access.Local), ref)
	if err == nil {
		return root.Digest, p.addResolved(ref, transfers.Pulled{Root: root})
	}
	last, known := p.CachedTag(ref)
	if known && errors.Is(err, api.ErrUpstream) {
		err = fmt.Errorf("%w; the last time, it was %s; name the digest to sign that", err, last.Root.Digest)
	}
	return "", wrapTimeout(ctx, err)
}

// DigestToSign resolves ref to its current digest, and never falls back to a stale result. Unlike [Puller.DigestOf], it
// prefers the registry's own answer to that of a mirror, which may lag. If ref has a digest, it only checks that the
// repository has it, for which nobody else's word counts.
func (p *Puller) DigestToSign(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	if ref.Digest != "" {
		ctx, cancel := context.WithTimeoutCause(ctx, digestLookupTimeout, errNoAnswer)
		defer cancel()
		return ref.Digest, p.confirmRepository(ctx, ref)
	}
	d, err := p.DigestOf(ctx, ref)
	if err != nil {
		return d, err
	}
	current, err := p.deps.Tags.DigestBehindMirror(ctx, ref, d)
	if err != nil || current == d {
		return current, err
	}
	return p.DigestOf(ctx, upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: current})
}

// HasMirrors reports whether ref is an image of another registry, for which a passed-on mirror may answer.
func (p *Puller) HasMirrors(ctx context.Context, ref upstream.Ref) bool {
	return p.deps.Registries != nil && p.IsThirdParty(ref.Name()) && p.deps.Registries.Route(ctx, ref).HasMirrors
}

// ResolveTag resolves tag ref as a pull does. In an outage the result may be outdated, so it must not be signed. It
// waits for the registry as long as patience says. If this node or a member has an old answer, it waits up to
// digestLookupTimeout, so that there is time to fall back to that.
func (p *Puller) ResolveTag(ctx context.Context, ref upstream.Ref, patience time.Duration) (transfers.Pulled, error) {
	who := access.As(access.Local)
	ctx, cancel := context.WithTimeoutCause(ctx, max(patience, digestLookupTimeout), errNoAnswer)
	defer cancel()
	ctx, stop := cancelWhen(ctx, errNoAnswer, patience, func(ctx context.Context) bool {
		return !p.deps.Tags.MayHaveOldAnswer(ctx, who, ref)
	})
	got, err := p.deps.Tags.Resolve(ctx, who, ref)
	stop()
	if err != nil {
		return got, wrapTimeout(ctx, err)
	}
	return got, p.addResolved(ref, got)
}

// wrapTimeout replaces a non-nil err with the cause of ctx if ctx has ended.
func wrapTimeout(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// NamesOf returns the names (HOST/REPO) under which image d was pulled.
func (p *Puller) NamesOf(d digest.Digest) (names []string, err error) {
	err = p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range tx.Each(pulled.ImageKey, "") {
			if name, ok := strings.CutSuffix(key, "@"+d.String()); ok {
				names = append(names, name)
			}
		}
		return tx.Err()
	})
	return names, err
}

// CachedTag returns the last known result of resolving ref's tag.
func (p *Puller) CachedTag(ref upstream.Ref) (pulled.TagRecord, bool) {
	return p.deps.Tags.Cached(ref)
}

// ServedCounter returns a function that adds n bytes served from repository name to the pull statistics. cached says
// that the bytes were already stored, so the client did not wait for a download.
func (p *Puller) ServedCounter(name string, cached bool) (count func(n int64)) {
	registry := transfers.ReleasedLabel
	if p.IsThirdParty(name) {
		registry = transfers.RegistryOf(name)
	}
	return func(n int64) { p.deps.Transfers.Savings.AddServed(registry, n, cached) }
}
