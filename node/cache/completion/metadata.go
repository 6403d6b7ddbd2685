package completion

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// MaxMetadata limits the other platforms' manifests and configs of one image.
	MaxMetadata = 128
	// metadataTimeout limits how long they and the signatures each delay a pin or a fetch, until a 429.
	metadataTimeout = 30 * time.Second
	// signatureInterval is how often the signatures of a pin are renewed. An image may be signed after it was pinned.
	signatureInterval = 24 * time.Hour
	retryInterval     = time.Hour
	maxRenewed        = 20_000
)

// Some registries limit the rate of pulls without announcing it. ECR Public allows one a second. So after a 429, other
// platforms' manifests are paced: they take turns, and let clients' pulls go first.
const (
	paceFor      = 10 * time.Minute // after the last 429
	paceInterval = time.Second
	pacePoll     = 100 * time.Millisecond
	// maxYield is how long one manifest waits for clients, so that a pin finishes on a busy node too.
	maxYield = 10 * time.Second
	// maxRefused is how long a manifest is requested again while the registry answers 429.
	maxRefused = time.Minute
)

// MetadataKeeperDeps are the dependencies of [MetadataKeeper].
type MetadataKeeperDeps struct {
	Registries access.Registries // nil if the node is offline
	Pulled     *pulled.Index
	Tags       *tags.Resolver
	Puller     Puller
	Parts      *Parts
	Signatures *signatures.Finder
	Cache      signatureCache
	Limits     *mirror.PullLimits
	IsPulling  func(host string) bool // see [Completer.IsPulling]
	// NeedsSignatures reports whether a rule for the image accepts cosign's signatures.
	NeedsSignatures func(target string) bool
}

// A signatureCache serves signatures to clients such as cosign. [mirror.Puller] implements it.
type signatureCache interface {
	CacheSignatures(ctx context.Context, subject upstream.Ref, r pulled.SignatureResponses) error
}

// A MetadataKeeper stores what clients need besides the platform of an image that the node keeps on purpose: its
// signatures, and the manifests and configs of all platforms, which ctr reads. Each of these can count as a pull. So
// where a limit is announced, it stores only the signatures that a rule needs, and the manifests that a mirror has.
// Failures are logged and retried, because the image is of use without its metadata.
type MetadataKeeper struct {
	deps MetadataKeeperDeps
	log  *slog.Logger
	// Both are keyed by HOST/REPO@DIGEST.
	renewAt *lru.LRU[string, time.Time] // when to look for signatures again
	retryAt *lru.LRU[string, time.Time] // when to repeat a failed Keep

	mu    sync.Mutex         // makes taking a turn atomic
	turns transfers.Cooldown // by host
}

// NewMetadataKeeper returns a MetadataKeeper.
func NewMetadataKeeper(deps MetadataKeeperDeps, log *slog.Logger) *MetadataKeeper {
	return &MetadataKeeper{
		deps:    deps,
		log:     log,
		renewAt: lru.New[string, time.Time](maxRenewed),
		retryAt: lru.New[string, time.Time](maxRenewed),
	}
}

// NeedsSignatures reports whether a rule for image d of name (HOST/REPO) accepts cosign's signatures.
func (k *MetadataKeeper) NeedsSignatures(name string, d digest.Digest) bool {
	return k.deps.NeedsSignatures(name + "@" + d.String())
}

// Renew repeats Keep if that has failed, or if a rule needs signatures and they are due. Other pins cost no request.
func (k *MetadataKeeper) Renew(ctx context.Context, name string, d digest.Digest) {
	key := name + "@" + d.String()
	due, hasFailed := k.retryAt.Get(key)
	if !hasFailed {
		due, _ = k.renewAt.Get(key)
	}
	if !time.Now().Before(due) && (hasFailed || k.deps.NeedsSignatures(key) || k.deps.Pulled.LacksPlatforms(name, d)) {
		k.Keep(ctx, name, d, nil)
	}
}

// Keep stores the metadata of image d, if it is cached as name (HOST/REPO). If it gives up on other platforms, it
// reports and returns a warning that names them.
func (k *MetadataKeeper) Keep(
	ctx context.Context, name string, d digest.Digest, report func(api.Progress),
) (warning string) {
	key := name + "@" + d.String()
	ref, err := upstream.ParseRef(key)
	if err != nil || k.deps.Registries == nil || !k.deps.Pulled.IsRecorded(name, d) {
		return ""
	}
	if k.deps.Tags.IsUnreachable(ref) {
		k.deps.Signatures.CopyFromMembers(ctx, ref.Repository(), d)
		k.retryAt.Set(key, time.Now())
		return ""
	}
	warn := func(text string) {
		transfers.Reporter(report)(api.Progress{Step: "find", Item: "other platforms", Warning: text})
	}
	isLimited, err := k.deps.Limits.IsLimited(ctx, ref)
	isFree := err == nil && !isLimited
	if isFree || k.deps.NeedsSignatures(key) {
		err = errors.Join(err, k.keepSignatures(ctx, ref))
		k.renewAt.Set(key, time.Now().Add(signatureInterval))
	}
	// A 429 to the probe hides whether a limit is announced. The first manifest will show it.
	isUnknown := !isLimited && errors.Is(err, api.ErrRegistryRateLimited)
	hasMirror := k.deps.Registries.Route(ctx, ref).HasFreeMirror
	var failure error
	if isFree || isUnknown || hasMirror {
		failure = k.keepPlatforms(ctx, ref, hasMirror, warn)
	}
	if failure != nil {
		warning = fmt.Sprintf("%s lacks the manifests of %s, so in an outage ctr needs --skip-metadata: %v",
			name, k.missingPlatforms(ref), failure)
		warn(warning)
	}
	if err == nil || failure != nil {
		err = errors.Join(err, failure, k.deps.Pulled.SetLacksPlatforms(name, d, failure != nil))
	}
	if err != nil {
		k.log.Info("cannot keep an image's signatures or other manifests", "ref", ref, "err", err)
		k.retryAt.Set(key, time.Now().Add(retryInterval))
		return warning
	}
	k.retryAt.Delete(key)
	return ""
}

// keepSignatures looks up the signatures of image ref. If a rule needs them, it also caches them for clients. They are
// then renewed daily, so that an outage does not bring back one that was deleted long ago.
func (k *MetadataKeeper) keepSignatures(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	_, err := k.deps.Signatures.CosignSignatures(ctx, access.As(access.Local), ref.Repository(), ref.Digest)
	if !k.NeedsSignatures(ref.Name(), ref.Digest) {
		return err
	}
	if responses, ok := k.deps.Signatures.Responses(ref); ok {
		err = errors.Join(err, k.deps.Cache.CacheSignatures(ctx, ref, responses))
	}
	return err
}

// keepPlatforms stores the manifests and configs of all platforms. It spends nothing of an announced pull limit. With
// a mirror, earlier refusals of the registry do not slow it down.
func (k *MetadataKeeper) keepPlatforms(ctx context.Context, ref upstream.Ref, hasMirror bool, warn func(string)) error {
	ctx = transfers.WithBackground(ctx)
	unpaced, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	isPaced := false
	root, _ := k.deps.Pulled.Find(ref.Name(), ref.Digest)
	for blob := range k.deps.Parts.MetadataOf(root) {
		if k.deps.Parts.MissingOf(ref, []image.Descriptor{blob}) == nil {
			continue
		}
		if !isPaced && !hasMirror {
			isPaced = k.deps.Registries.WasLimited(ref, paceFor)
		}
		var err error
		if !isPaced {
			err = k.obtain(unpaced, ref, blob)
			isPaced = errors.Is(err, api.ErrRegistryRateLimited)
		}
		if isPaced {
			err = k.obtainPaced(ctx, ref, blob, warn)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// obtainPaced is obtain after a 429. It gives up after maxRefused, or at once if the registry asks for a longer pause.
func (k *MetadataKeeper) obtainPaced(
	ctx context.Context, ref upstream.Ref, blob image.Descriptor, warn func(string),
) error {
	needsTurn := image.IsManifest(blob.MediaType)
	for began := time.Now(); ; needsTurn = true {
		for since := time.Now(); needsTurn && !k.takeTurn(ref.Host, since); {
			warn(ref.Host + " limits the rate of pulls; asking for one manifest a second")
			if !retry.Sleep(ctx, pacePoll) {
				return context.Cause(ctx)
			}
		}
		once, cancel := context.WithTimeout(upstream.Promptly(ctx), metadataTimeout)
		err := k.obtain(once, ref, blob)
		cancel()
		limit, isRefused := errors.AsType[*upstream.RateError](err)
		if !isRefused || time.Since(began) >= maxRefused || time.Until(limit.Until) > maxRefused {
			return err
		}
	}
}

// takeTurn reports whether a paced request that has waited since the given time may be sent to host now.
func (k *MetadataKeeper) takeTurn(host string, since time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := time.Now()
	if k.turns.Active(host, now) {
		return false
	}
	k.turns.Set(host, now.Add(paceInterval))
	return !k.deps.IsPulling(host) || now.Sub(since) >= maxYield // a client uses up the turn
}

// missingPlatforms names the platforms of the index ref whose manifest or config is not stored.
func (k *MetadataKeeper) missingPlatforms(ref upstream.Ref) string {
	var names []string
	var name string
	root, _ := k.deps.Pulled.Find(ref.Name(), ref.Digest)
	for blob := range k.deps.Parts.MetadataOf(root) {
		switch {
		case !image.IsManifest(blob.MediaType): // the config of the last manifest
		case blob.Platform == nil || blob.Platform.OS == "unknown":
			name = "attachments"
		default:
			name = image.FormatPlatform(*blob.Platform)
		}
		if !slices.Contains(names, name) && k.deps.Parts.MissingOf(ref, []image.Descriptor{blob}) != nil {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

func (k *MetadataKeeper) obtain(ctx context.Context, ref upstream.Ref, blob image.Descriptor) error {
	who := access.Requester{Role: access.Local, Uncounted: true}
	err := k.deps.Puller.Obtain(ctx, who, ref.Name(), blob, func(int64) {})
	if api.IsNotFound(err) {
		return nil // some registries have only a few platforms of an index
	}
	return err
}
