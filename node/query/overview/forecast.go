package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Forecast returns the forecast for this node and its site.
func (r *Reader) Forecast(ctx context.Context, req api.ForecastRequest) (api.Forecast, error) {
	platform, err := image.ParsePlatform(cmp.Or(req.Platform, ownPlatform))
	if err != nil {
		return api.Forecast{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if len(req.Images) > api.MaxHolderQuery {
		return api.Forecast{}, fmt.Errorf("%w: more than %d images", api.ErrBadRequest, api.MaxHolderQuery)
	}
	sum, _, err := r.summarize(ctx, r.deps.Site.HasSecret())
	if err != nil {
		return api.Forecast{}, err
	}
	if len(req.Images) == 0 {
		return r.forecast(ctx, sum.used, nil)
	}
	var named []usedImage
	for _, text := range req.Images {
		name, ok := r.namer().canonical(text)
		if !ok {
			return api.Forecast{}, fmt.Errorf("%w: %.200q names no registry and no known author", api.ErrBadRequest, text)
		}
		u := usedImage{Name: name}
		if i := slices.IndexFunc(sum.used, func(u usedImage) bool { return u.Name == name }); i >= 0 {
			u = sum.used[i]
		}
		u.PulledOn = union(u.PulledOn, []string{image.FormatPlatform(platform)})
		if req.Platform != "" {
			u.Required = &platform
		}
		named = append(named, u)
	}
	return r.forecast(ctx, named, nil)
}

// forecast judges the used images, unless their verdicts are in known, which may be nil.
func (r *Reader) forecast(ctx context.Context, used []usedImage, known *verdictTable) (api.Forecast, error) {
	f := api.Forecast{Safe: []string{}, AtRisk: []api.ImageAtRisk{}, MoreImages: len(used) > api.MaxHolderQuery}
	var local, shared []usedImage
	isLocal := r.localNames(ctx)
	for _, u := range firstN(used, api.MaxHolderQuery) {
		if isLocal(u) {
			local = append(local, u)
		} else {
			shared = append(shared, u)
		}
	}
	err := errors.Join(
		r.addVerdicts(ctx, &f, shared, r.deps.Site.HasSecret(), known),
		r.addVerdicts(ctx, &f, local, false, known),
	)
	slices.SortStableFunc(f.AtRisk, func(a, b api.ImageAtRisk) int { return cmp.Compare(rankOf(a), rankOf(b)) })
	return f, err
}

// addVerdicts adds the used names to f. Other members count only if withSite is set.
func (r *Reader) addVerdicts(
	ctx context.Context, f *api.Forecast, used []usedImage, withSite bool, known *verdictTable,
) error {
	verdicts, missed, err := r.verdictsOn(ctx, used, withSite, known)
	f.Missed = max(f.Missed, missed)
	for i, v := range verdicts {
		img := v.image
		img.LastUsed = used[i].At
		img.Pinned = r.deps.IsPinned(img.Digest)
		if !img.Fails && v.lacksMetadata {
			f.SkipMetadata = append(f.SkipMetadata, img.Name)
		}
		if img.Reason == "" {
			f.Safe = append(f.Safe, img.Name)
		} else {
			f.AtRisk = append(f.AtRisk, img)
		}
	}
	return err
}

// judgeAll returns the verdict on each used name, and how many members did not answer. It updates the names' digests.
func (r *Reader) judgeAll(ctx context.Context, used []usedImage, withSite bool) (all []verdict, missed int, _ error) {
	if len(used) == 0 {
		return nil, 0, nil
	}
	questions, offers, err := r.resolve(ctx, used, withSite)
	if err != nil {
		return nil, 0, err
	}
	var ids []listing.ImageID
	var platforms []string
	for i, q := range questions {
		used[i].Digest = q.Digest
		ids, platforms = append(ids, used[i].id()), union(platforms, used[i].PulledOn)
	}
	var holders listing.Holders
	var g errgroup.Group
	g.Go(func() (err error) {
		holders, err = r.deps.Cache.Holders(ctx, ids, platforms...)
		return err
	})
	outlooks, missed, err := r.askOutlooks(ctx, questions, withSite)
	if err := cmp.Or(g.Wait(), err); err != nil {
		return nil, 0, fmt.Errorf("looking for the holders of images: %w", err)
	}
	served, err := r.askForServed(ctx, questions, offers, outlooks, withSite)
	if err != nil {
		return nil, 0, fmt.Errorf("looking for the images of served machines: %w", err)
	}
	for i, u := range used {
		held := slices.DeleteFunc(holders.Of[i], func(h api.CacheHolder) bool { return !withSite && !h.Self })
		e := evidence{u, held, holders.Offered[i], outlooks[i], withSite}
		img := e.judge()
		isPublished := ids[i].Repository == ""
		if host, _, _ := strings.Cut(ids[i].Repository, "/"); r.deps.IsUnmet(host) {
			img.Fails, img.Reason = true, "its host names an author, and has not yet shown whether the image is hers"
			img.Fix = "pull it again while the host answers"
		}
		if r.deps.IsRevoked(ctx, u.Name, u.Digest) {
			img.Fails, img.Reason = true, "its author has revoked it"
			img.Fix = "use another release, and run dockchain rm " + u.Name
		}
		if !img.Fails && e.failsForServed(served[i]) {
			img.Fails, img.Reason = true, "served machines would not get it, because its registry has not shown that it is public"
			img.Fix = "pull it on one of those machines while the registry answers"
		}
		if member := e.onlyOneWithTag(offers[i]); img.Reason == "" && missed == 0 && member != "" {
			img.Reason, img.Fix = "only "+member+" knows the tag", copyFix+u.Name
		}
		isStable := isPublished || e.isStable(questions[i].Offer)
		all = append(all, verdict{image: img, lacksMetadata: e.lacksMetadata(), isStable: isStable})
	}
	return all, missed, nil
}

// resolve returns the question about each image, with the digest that its name would mean in an outage, and the
// offers for that name.
func (r *Reader) resolve(ctx context.Context, used []usedImage, withSite bool) ([]question, [][]outlook, error) {
	questions := make([]question, len(used))
	for i, u := range used {
		questions[i].Name = u.Name
	}
	offers, _, err := r.askOutlooks(ctx, questions, withSite)
	for i, u := range used {
		switch ref, err := upstream.ParseRef(u.Name); {
		case err != nil:
			questions[i].Digest = cmp.Or(pinnedOnAll(offers[i]), r.deps.Released(ctx, u.Name), u.Digest)
		case ref.Digest != "":
			questions[i].Digest = ref.Digest
		default:
			questions[i].Offer = newestOffer(offers[i])
			questions[i].Digest = cmp.Or(questions[i].Offer.Digest, u.Digest, r.deps.Forecaster.Newest(ref))
		}
	}
	return questions, offers, err
}

// pinnedOnAll returns the pinned release to which this node falls back, if every member has one. Otherwise it returns
// "", because some member has or needs the current release.
func pinnedOnAll(all []outlook) digest.Digest {
	if slices.ContainsFunc(all, func(o outlook) bool { return o.Pinned == "" }) {
		return ""
	}
	return all[0].Pinned
}

// newestOffer prefers offers under a waiver to refusals, which may only show that a member has no login.
func newestOffer(all []outlook) (newest tags.Offer) {
	hasWaived := slices.ContainsFunc(all, func(o outlook) bool { return o.Offer.Waived })
	for _, o := range all {
		counts := o.Offer.Digest != "" || (o.Offer.Refusal != "" && o.Offer.Waived == hasWaived)
		if counts && (newest == tags.Offer{} || o.Offer.Age < newest.Age) {
			newest = o.Offer
		}
	}
	return newest
}
