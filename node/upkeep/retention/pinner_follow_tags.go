package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// followTagKey is the database key prefix for followed upstream tags. Their records have additional fields.
const followTagKey = "followtag/"

// isThirdPartyKey reports whether key, the canonical name of a followed repository or tag, is a tag in another
// registry (HOST/REPO:TAG).
func isThirdPartyKey(key string) bool {
	host, _, _ := strings.Cut(key, "/")
	return upstream.IsHost(host)
}

// followStoreKey returns the database key for the followed repository or tag whose canonical name is key.
func followStoreKey(key string) string {
	if isThirdPartyKey(key) {
		return followTagKey + key
	}
	if isPattern(key) {
		return followPatternKey + key
	}
	return followKey + key
}

// parseFollowedTag returns the canonical form of a tag of another registry.
func parseFollowedTag(name string) (key string, err error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if ref.Digest != "" {
		return "", fmt.Errorf("%w: to follow a tag, give its name without a digest", api.ErrBadRequest)
	}
	return canonicalName(ref), nil
}

// pinFollowedTag starts tracking key, a tag in another registry, and pins the image to which it points now. It fails
// if the tag has never been resolved to an image.
func (pn *Pinner) pinFollowedTag(
	ctx context.Context, key string, req api.PinRequest, report func(api.Progress),
) (pinRecord, error) {
	ref, err := upstream.ParseRef(key)
	if err != nil {
		return pinRecord{}, err
	}
	wanted, err := parsePlatforms(cmp.Or(req.Platform, ownPlatform))
	if err != nil {
		return pinRecord{}, err
	}
	ctx, report, stop := withStallTimeout(ctx, req.Timeout, report)
	defer stop()
	now, err := pulled.TagRecord{}, error(api.ErrOffline)
	if !req.NoFetch {
		now, err = pn.deps.Tags.Recent(ctx, ref, 0)
	}
	if err != nil {
		last, known := pn.deps.Tags.Cached(ref)
		if !known && req.NoFetch {
			return pinRecord{}, fmt.Errorf("%w: %s was not pulled", api.ErrNotFound, key)
		}
		if !known || errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrUpstreamDenied) {
			return pinRecord{}, err
		}
		now = last
	}
	if f, ok := pn.deps.PinState.Pins.followed(key); ok {
		wanted = wanted.with(f.platforms)
	}
	defer pn.deps.Blobs.NewLease().AddImage(now.Root.Digest).Release()
	rec, err := pn.fetchTag(ctx, ref, now.Root, wanted, req.NoFetch, report)
	if err != nil {
		return rec, cmp.Or(context.Cause(ctx), err)
	}
	if err := pn.checkPlatform(ctx, rec.Digest, req.Platform); err != nil {
		return rec, err
	}
	if err := pn.follow(key, wanted, 0, nil); err != nil {
		return rec, err
	}
	if rec, err = pn.movePin(key, rec); err != nil {
		return rec, err
	}
	return rec, pn.recordCheck(key, now.Checked, nil)
}

// fetchTag downloads the wanted platforms of image root, to which the followed tag ref points, and returns an unsaved
// pin for it. It tries nearby nodes before the registry. If noFetch is set, it only checks that the platforms are
// stored.
func (pn *Pinner) fetchTag(
	ctx context.Context, ref upstream.Ref, root image.Descriptor, wanted platforms, noFetch bool,
	report func(api.Progress),
) (pinRecord, error) {
	rec := pinRecord{Digest: root.Digest, Name: ref.String(), Added: pn.deps.Clock.Now().UTC().Truncate(time.Second)}
	rec.platforms = wanted
	return pn.completePin(ctx, ref, rec, noFetch, report)
}

// pollTags periodically asks other registries for the current image of each followed tag and pins it, until ctx is
// done.
func (pn *Pinner) pollTags(ctx context.Context) {
	every := pn.deps.PinState.Cfg.FollowEvery
	for retry.Sleep(ctx, min(every/4, time.Second)) {
		for _, key := range pn.deps.PinState.Pins.tagsDue(pn.deps.Clock.Now(), every) {
			if ctx.Err() != nil || pn.deps.Pause.Active() {
				break
			}
			checked, err := pn.checkTag(transfers.WithBackground(ctx), key)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				pn.log.Warn("cannot pin the newest image of a followed tag", "name", key, "err", err)
			}
			if err := pn.recordCheck(key, checked, err); err != nil && !errors.Is(err, errNotFollowed) {
				pn.log.Warn("cannot save that a followed tag was checked", "name", key, "err", err)
			}
		}
	}
}

// tagsDue returns the followed tags of other registries that are due to be polled. every is the polling interval.
func (p *pinList) tagsDue(now time.Time, every time.Duration) (keys []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, f := range p.follows {
		if isThirdPartyKey(key) && hasElapsed(f.Asked, max(every, f.RetryAfter), now) {
			keys = append(keys, key)
		}
	}
	return keys
}

// isLimited reports whether the registry host rate-limited the poll of a followed tag, and the delay that it asked for
// is not over. That delay is saved in the followRecord, so it survives a restart, unlike the limits that the registry
// client tracks.
func (p *pinList) isLimited(host string, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, f := range p.follows {
		if strings.HasPrefix(key, host+"/") && f.RetryAfter > 0 && !hasElapsed(f.Asked, f.RetryAfter, now) {
			return true
		}
	}
	return false
}

// hasElapsed reports whether pause has passed since began. It is also true if the clock was set back.
func hasElapsed(began time.Time, pause time.Duration, now time.Time) bool {
	since := now.Sub(began)
	return since >= pause || since < -time.Minute
}

// checkTag pins the image to which key, a followed tag in another registry, points now. checked is the time at which
// the registry resolved the tag.
func (pn *Pinner) checkTag(ctx context.Context, key string) (checked time.Time, err error) {
	if !pn.deps.Puller.IsThirdParty(key) {
		return checked, pn.followAsRelease(ctx, key)
	}
	ref, err := upstream.ParseRef(key)
	if err != nil {
		return checked, err
	}
	now, err := pn.deps.Tags.Recent(ctx, ref, pn.deps.PinState.Cfg.FollowEvery*9/10)
	if err != nil {
		return checked, err
	}
	f, followed := pn.deps.PinState.Pins.followed(key)
	if !followed {
		return now.Checked, nil
	}
	if f.Digest == now.Root.Digest {
		return now.Checked, nil // the tag has not moved; if the image lost files, checkUpstream fetches them
	}
	defer pn.deps.Blobs.NewLease().AddImage(now.Root.Digest).Release()
	rec, err := pn.fetchTag(ctx, ref, now.Root, f.platforms, false, nil)
	if err == nil {
		_, err = pn.movePin(key, rec)
	}
	return now.Checked, err
}

// followAsRelease replaces the follow of key, whose registry has become an author's name, with that of her tag. The
// earlier pin stays until her release is pinned.
func (pn *Pinner) followAsRelease(ctx context.Context, key string) error {
	f, _ := pn.deps.PinState.Pins.followed(key)
	earlier, _ := pn.deps.PinState.Pins.pin(f.Digest)
	req := api.PinRequest{Target: key, Follow: true, Load: pn.deps.Loads.describe(key, "") != nil}
	for _, req.Platform = range earlier.platforms.each() {
		pin, err := pn.pinFollowed(ctx, req, nil)
		if err != nil {
			return err
		}
		if pin.Digest == "" {
			return fmt.Errorf("%w: %s has no valid release", api.ErrNotFound, key)
		}
	}
	if err := pn.unfollow(key); err != nil {
		return err
	}
	return pn.dropFollowPins(key, "")
}

// recordCheck saves the result of polling the followed tag key: checked is when its registry responded, and failed is
// the error, if any. After a success, the next interval starts at checked, even if another node of the same site (a
// group of cooperating nodes) made the request. All of them thus poll together, and one registry request serves them.
func (pn *Pinner) recordCheck(key string, checked time.Time, failed error) error {
	return pn.updateFollow(key, func(f *followRecord) {
		f.Asked, f.RetryAfter, f.Failed = checked, 0, ""
		if !checked.IsZero() {
			f.Checked = checked
		}
		if failed == nil {
			return
		}
		f.Asked = pn.deps.Clock.Now().UTC()
		f.Failed, _ = api.Summarize(failed)
		if limit, ok := errors.AsType[*upstream.RateError](failed); ok {
			f.RetryAfter = limit.Until.Sub(f.Asked)
		}
	})
}
