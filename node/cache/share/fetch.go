package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// sharedTagTimeout is how long to wait for a registry to resolve a tag that has no old answer. After that, the node
// uses the digest signed by the authors who share the image.
const sharedTagTimeout = 8 * time.Second

// confirmTimeout limits the request of [Sharer.confirm].
const confirmTimeout = 2 * time.Second

// maxTagStatements limits the log entries examined for one image. In each such entry, an author states that they share
// the image.
const maxTagStatements = 1000

// An image may be shared in several variants, such as one platform or all. At most maxSharersTried variants are tried.
// If there are several, each is abandoned after sharerAttemptTimeout without data.
const (
	maxSharersTried      = 3
	sharerAttemptTimeout = 10 * time.Second
)

// A SharedName is a name in another registry, with the authors who share it, if any.
type SharedName struct {
	ref     upstream.Ref
	sharers []authorlog.Sharer
	more    int // number of further authors who share the image but are not listed
}

// String returns the name with its host.
func (n SharedName) String() string { return n.ref.String() }

// Lookup reports whether target names an image of another registry, and finds the authors who share it with peers. For
// a name without a host, ok is true only if somebody shares it, because the name may belong to an unknown author. ok
// is always false if the node is offline.
func (s *Sharer) Lookup(target string) (name SharedName, ok bool, err error) {
	ref, ok, err := s.deps.Catalog.Shares.ParseUpstreamRef(target)
	if err != nil || !ok || !s.deps.Net.IsOnline() {
		return SharedName{}, false, nil //nolint:nilerr // parsing it as an author's name reports the error
	}
	sharers, more, err := s.deps.Catalog.Shares.Of(cmp.Or(string(ref.Digest), ref.String()))
	if err != nil {
		return SharedName{}, false, err
	}
	first, _, _ := strings.Cut(s.deps.Catalog.Normalize(target), "/")
	return SharedName{ref, sharers, more}, len(sharers) > 0 || upstream.IsHost(first), nil
}

// CheckRepository fails if name has a digest that a pull could not get from that repository.
func (s *Sharer) CheckRepository(ctx context.Context, name SharedName) error {
	if name.ref.Digest == "" {
		return nil
	}
	return s.deps.Puller.CheckRepository(ctx, access.As(access.Local), name.ref)
}

// FetchShared fetches an image from the nodes that share it, even if its registry no longer serves it. It falls back
// to [Sharer.FetchUpstream] if nobody shares the image or the sharers time out. If only strangers share the image, the
// registry comes first: see [mirror.Puller.UsesStrangers]. A digest that the registry lacks is the user's own choice
// among their shares.
func (s *Sharer) FetchShared(
	ctx context.Context, name SharedName, req api.FetchRequest,
	approve fetch.Approve, report func(api.Progress),
) (got api.Fetched, err error) {
	ref := name.ref
	report = transfers.Reporter(report)
	report(api.Progress{Step: "find", Item: ref.String()})
	tag, err := s.resolve(ctx, ref, name.sharers, name.more)
	if err != nil {
		return got, err
	}
	root, registryUp := tag.root, tag.registryUp
	withStrangers := !registryUp || s.deps.Puller.UsesStrangers(ref, nil)
	shared, err := s.findShared(ref, root, req.Platform, withStrangers)
	if tag.old != "" { // this node or a member probably has the image, and the sharers may be offline
		isShared := err == nil
		got, err = s.FetchUpstream(ctx, ref, root, req, approve, report)
		got.Sources = nil // it names the registry, but any bytes came from members
		if isShared && errors.Is(err, api.ErrUpstream) {
			got, err = s.fromSharers(ctx, shared, false, req, approve, report)
		}
		got.Old = tag.old
		return got, err
	}
	switch {
	case err == nil:
		got, err = s.fromSharers(ctx, shared, registryUp, req, approve, report)
		if err == nil && ref.Digest != "" {
			s.confirm(ctx, ref)
		}
		if !registryUp || !errors.Is(err, api.ErrTimeout) {
			return got, err
		}
	case !registryUp:
		return got, err
	}
	got, err = s.FetchUpstream(ctx, ref, root, req, approve, report)
	if err == nil || withStrangers {
		return got, err
	}
	isChosen := ref.Digest != "" && (errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrUpstreamDenied))
	if !isChosen && !s.deps.Puller.UsesStrangers(ref, err) {
		return got, err
	}
	all, unshared := s.findShared(ref, root, req.Platform, true)
	if unshared != nil {
		return got, err
	}
	if isChosen {
		warning := fmt.Sprintf("%s does not provide %s, so only strangers say that it belongs there", ref.Host, ref)
		report(api.Progress{Step: "find", Item: ref.String(), Warning: warning})
	}
	return s.fromSharers(ctx, all, false, req, approve, report)
}

// confirm asks ref's registry whether it has the image, so that clients can pull it under that name in an outage. The
// user has chosen this digest among shares, so the fetch does not depend on the answer.
func (s *Sharer) confirm(ctx context.Context, ref upstream.Ref) {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), confirmTimeout)
	defer cancel()
	if err := s.deps.Puller.CheckRepository(ctx, access.As(access.Local), ref); err != nil {
		s.log.Debug("the registry has not confirmed a shared image", "ref", ref, "err", err)
	}
}

// A resolution says which image a fetch gets.
type resolution struct {
	root       digest.Digest
	registryUp bool
	old        string // a warning if root is an earlier answer of the registry
}

// resolve returns the image for ref. If the registry is unavailable, that is its last answer or the digest on which all
// trusted authors in sharers agree, whichever is newer. more counts the sharing authors left out of that list, for
// error messages.
func (s *Sharer) resolve(ctx context.Context, ref upstream.Ref, sharers []authorlog.Sharer, more int) (resolution, error) {
	if ref.Digest != "" {
		return resolution{root: ref.Digest, registryUp: s.deps.Registries != nil}, nil
	}
	got, why := transfers.Pulled{}, api.ErrOffline
	if s.deps.Registries != nil {
		got, why = s.deps.Puller.ResolveTag(ctx, ref, sharedTagTimeout)
	}
	switch {
	case why == nil && got.Stale.IsZero():
		return resolution{root: got.Root.Digest, registryUp: true}, nil
	case why == nil:
		agreed, since, err := trustedDigest(ref, sharers, more)
		isOutdated := err == nil && agreed != got.Root.Digest && since.After(got.Stale) && !got.Deleted
		if isOutdated {
			return resolution{root: agreed}, nil
		}
		return resolution{root: got.Root.Digest, old: got.Old()}, nil
	case ctx.Err() != nil:
		return resolution{}, context.Cause(ctx)
	case len(sharers) == 0:
		return resolution{}, fmt.Errorf("%w; and nobody known to this node shares %s", why, ref)
	case errors.Is(why, api.ErrNotFound):
		return resolution{}, fmt.Errorf("%w; it was %s", why, authorlog.Choices(ref, sharers, more))
	}
	s.log.Debug("cannot resolve a tag with its registry", "ref", ref, "err", why)
	agreed, _, err := trustedDigest(ref, sharers, more)
	return resolution{root: agreed}, err
}

// trustedDigest returns the digest on which all trusted authors in sharers agree, and when the last of them stated it.
func trustedDigest(
	ref upstream.Ref, sharers []authorlog.Sharer, more int,
) (agreed digest.Digest, since time.Time, err error) {
	for _, share := range sharers {
		if !share.Trusted {
			continue
		}
		if agreed != "" && agreed != share.Root().Digest {
			return "", since, fmt.Errorf("%w: its registry does not answer, and the people you trust disagree: %s",
				api.ErrUndecided, authorlog.Choices(ref, sharers, more))
		}
		agreed = share.Root().Digest
		if share.Created.After(since) {
			since = share.Created
		}
	}
	if agreed == "" {
		return "", since, fmt.Errorf("%w: its registry does not answer, and nobody you trust shares it; "+
			"strangers say that it was %s", api.ErrUndecided, authorlog.Choices(ref, sharers, more))
	}
	return agreed, since, nil
}

// fromSharers fetches an image from the peers that share it. The image may be shared in several variants, such as one
// platform or all. It tries the next variant after a timeout, because the peers that seed the smallest may be offline.
// registryUp says whether the caller can fall back to the registry.
func (s *Sharer) fromSharers(
	ctx context.Context, shared []authorlog.Target, registryUp bool, req api.FetchRequest,
	approve fetch.Approve, report func(api.Progress),
) (got api.Fetched, err error) {
	if len(shared) > 1 {
		soon := req
		if soon.Timeout == 0 || soon.Timeout > sharerAttemptTimeout {
			soon.Timeout = sharerAttemptTimeout
		}
		for _, t := range shared {
			got, err = s.deps.Fetcher.FetchTarget(ctx, t, soon, approve, report)
			if !errors.Is(err, api.ErrTimeout) {
				return got, err
			}
		}
		if registryUp {
			return got, err
		}
	}
	return s.deps.Fetcher.FetchTarget(ctx, shared[0], req, approve, report)
}

// findShared returns the variants (one platform or all) in which authors share image root, smallest first. It omits
// those that lack platform, and those of authors whom the user has not named, unless withStrangers is set.
func (s *Sharer) findShared(
	ref upstream.Ref, root digest.Digest, platform string, withStrangers bool,
) (t []authorlog.Target, err error) {
	want := "linux/" + runtime.GOARCH
	if platform != "" {
		p, err := image.ParsePlatform(typed.Word(platform))
		if err != nil {
			return t, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		want = image.FormatPlatform(p)
	}
	all, err := s.deps.Catalog.Shares.Names(string(root), maxTagStatements)
	if err != nil {
		return t, err
	}
	all = slices.DeleteFunc(all, func(share authorlog.Sharer) bool { return share.Registry+"/"+share.Repo != ref.Name() })
	var fitting []*ledger.Share
	var have []string
	for _, share := range all {
		fits := len(share.Platforms) == 0 || slices.ContainsFunc(share.Platforms, func(p string) bool { return p == want || strings.HasPrefix(p, want+"/") })
		counts := withStrangers || share.Trusted
		if fits && counts && !slices.ContainsFunc(fitting, func(f *ledger.Share) bool { return f.Infohash == share.Infohash }) {
			fitting = append(fitting, share.Share)
		}
		for _, p := range share.Platforms {
			if !slices.Contains(have, p) {
				have = append(have, p)
			}
		}
	}
	switch {
	case len(fitting) > 0:
	case len(have) > 0:
		return t, fmt.Errorf("%w: %s is shared for %s, and not for %s", image.ErrNoPlatform, ref, strings.Join(have, ", "), want)
	default:
		return t, fmt.Errorf("%w: nobody known to this node shares %s as %s", api.ErrNotFound, ref, root)
	}
	// Prefer trusted sharers, then those who shared the image under the requested tag.
	slices.SortStableFunc(all, func(a, b authorlog.Sharer) int {
		return cmp.Or(authorlog.TrueFirst(a.Trusted, b.Trusted), authorlog.TrueFirst(a.Tag == ref.Tag, b.Tag == ref.Tag))
	})
	slices.SortStableFunc(fitting, func(a, b *ledger.Share) int { return cmp.Compare(a.Size, b.Size) })
	for _, f := range fitting[:min(len(fitting), maxSharersTried)] {
		ih, err := metainfo.ParseInfohash(f.Infohash)
		if err != nil {
			return nil, err
		}
		one := authorlog.Target{Text: ref.String(), Magnet: &metainfo.Magnet{Infohash: ih}, Ref: image.Ref{Digest: root}, Shared: ref}
		for _, share := range all {
			if share.Infohash == f.Infohash {
				one.SharedAt = append(one.SharedAt, store.EntryAt{Author: share.Author, Index: share.Entry})
			}
		}
		t = append(t, one)
	}
	return t, nil
}

// FetchUpstream downloads image d as a client's pull would, from neighbours or its registry, and loads or exports it
// if req says so. The image is not seeded.
func (s *Sharer) FetchUpstream(
	ctx context.Context, ref upstream.Ref, d digest.Digest, req api.FetchRequest,
	approve fetch.Approve, report func(api.Progress),
) (got api.Fetched, err error) {
	report = transfers.Reporter(report)
	start := time.Now()
	defer s.deps.Blobs.NewLease().AddImage(d).Release()
	at := ref
	at.Tag, at.Digest = "", d
	peek := transfers.PullRequest{Target: at.String(), Client: transfers.SelfClient, Peek: true}
	if _, err := s.deps.Puller.PullUpstream(ctx, access.As(access.Local), peek); err != nil {
		return got, err
	}
	root, err := s.deps.Puller.Document(ctx, access.As(access.Local), at)
	if err != nil {
		return got, err
	}
	b := imageDownload{sharer: s, who: access.As(access.Local), ref: ref, report: report}
	t, err := b.selectImage(ctx, root, api.ShareRequest{Platform: req.Platform})
	if err != nil {
		return got, err
	}
	img := t.img
	got = api.Fetched{
		Ref:     ref.String(),
		Digest:  img.Root.Digest.String(),
		Size:    img.Size(),
		Foreign: len(img.Foreign),
		Verdict: ledger.Verdict{Accepted: true, Reasons: []ledger.Reason{{
			Rule: ledger.RuleContent,
			OK:   true,
			Text: fmt.Sprintf("The content is %s, as %s provides it.", img.Root.Digest, ref.Host),
		}}},
	}
	why, err := approve(ctx, fetch.Subject{Repo: ref.Name(), Digest: img.Root.Digest, Index: root.Digest})
	if err != nil {
		return got, err
	}
	if why != nil {
		got.Verdict.Reasons = append(got.Verdict.Reasons, *why)
	}
	if fetch.WantsLocalCheck(ctx) {
		if err := s.checkLocal(ctx, img); err != nil {
			return got, err
		}
	}
	for _, blob := range img.Blobs {
		if s.deps.Puller.HasLayer(blob.Descriptor) {
			got.BytesFromDisk += blob.Size
		}
	}
	if err = b.downloadAll(ctx, img); err == nil {
		err = b.save(ctx, root, img.Root)
	}
	if err != nil {
		return got, fmt.Errorf("fetching %s: %w", ref, api.SpaceError(err))
	}
	s.deps.LocalImages.Touch(d) // the download may have taken long
	if rest := got.Size - got.BytesFromDisk; rest > 0 {
		got.Sources = map[string]int64{ref.Host: rest}
	}
	share := &ledger.Share{Registry: ref.Host, Release: ledger.Release{Repo: ref.Repo, Tag: ref.Tag}}
	if root.Digest != img.Root.Digest {
		share.Index = &ledger.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size}
	}
	handed, err := fetch.ExportLocal(ctx, s.deps.Fetcher, req, seed.NamedImage{Release: &share.Release, Share: share, ByName: true}, img.Root, report)
	got.Loaded, got.Exported, got.Seconds = handed.Loaded, handed.Exported, time.Since(start).Seconds()
	if err = api.DamageError(err); errors.Is(err, api.ErrDamaged) {
		for _, blob := range img.Blobs {
			_ = s.deps.Blobs.Check(ctx, blob.Digest) // so that the next attempt downloads it
		}
	}
	return got, err
}

// checkLocal verifies the stored blobs of an image and quarantines damaged ones.
func (s *Sharer) checkLocal(ctx context.Context, img *image.Image) error {
	for _, blob := range img.Blobs {
		if err := s.deps.Blobs.CheckCached(ctx, blob.Digest, nil); err != nil && s.deps.Puller.IsStored(blob.Descriptor) {
			return err
		}
	}
	return nil
}
