package retention

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxPins limits the number of pinned images, and separately the number of followed repositories and tags.
const maxPins = 10_000

// Pin protects an image from eviction, fetching it first if necessary. The pin is durable when Pin returns.
func (pn *Pinner) Pin(ctx context.Context, req api.PinRequest, report func(api.Progress)) (api.Pin, error) {
	if req.Keep < 0 || (req.Keep > 0 && !isPattern(req.Target)) {
		return api.Pin{}, fmt.Errorf("%w: keep needs a positive number, and a pattern such as alice/*", api.ErrBadRequest)
	}
	if req.Immutable != nil && !isPattern(req.Target) {
		return api.Pin{}, fmt.Errorf("%w: immutable needs a pattern such as alice/app:v*", api.ErrBadRequest)
	}
	if isPattern(req.Target) && !req.Follow {
		return api.Pin{}, fmt.Errorf("%w: a pattern can only be followed; add --follow", api.ErrBadRequest)
	}
	if req.Follow {
		return pn.pinFollowed(ctx, req, report)
	}
	if req.Load {
		return api.Pin{}, fmt.Errorf("%w: only followed images are loaded; to load an image once, fetch it",
			api.ErrBadRequest)
	}
	rec, err := pn.findPin(ctx, req, report)
	if err != nil {
		return api.Pin{}, err
	}
	defer pn.deps.Blobs.NewLease().AddImage(rec.Digest).Release() // until the pin is saved
	if rec.Infohash == "" {
		err = pn.restoreLayers(ctx, rec.Digest)
	}
	if err == nil {
		rec, err = pn.putPin(rec)
	}
	if err != nil {
		return api.Pin{}, err
	}
	pn.deps.PinState.Pins.wake()
	return pn.describePin(rec), nil
}

// findPin resolves req to a pin record, and fetches the image if needed.
func (pn *Pinner) findPin(ctx context.Context, req api.PinRequest, report func(api.Progress)) (pinRecord, error) {
	rec := pinRecord{Added: pn.deps.Clock.Now().UTC().Truncate(time.Second)}
	wanted, err := parsePlatforms(req.Platform)
	if err != nil {
		return rec, err
	}
	rec.platforms = wanted
	if d, ok := image.MeantDigest(req.Target); ok {
		return pn.pinDigest(ctx, rec, d, req, report)
	}
	req.Target = pn.NormalizeName(req.Target)
	if pn.deps.Puller.IsThirdParty(req.Target) {
		return pn.pinThirdParty(ctx, rec, req, report)
	}
	t, err := pn.deps.Catalog.ParseTarget(req.Target)
	if err != nil {
		return rec, err
	}
	if req.NoFetch {
		rec, err = pn.pinLocal(ctx, rec, t)
	} else {
		rec, err = pn.pinFetched(ctx, rec, req, report)
	}
	rec.nameAsRelease(t)
	return rec, err
}

// pinFetched fetches the image req.Target, and returns the pin rec with that image's digest, name, size and platforms
// filled in. It does not save the pin.
func (pn *Pinner) pinFetched(
	ctx context.Context, rec pinRecord, req api.PinRequest, report func(api.Progress),
) (pinRecord, error) {
	fetchReq := api.FetchRequest{Target: req.Target, Timeout: req.Timeout, Platform: req.Platform}
	got, err := pn.deps.Pulls.Fetch(ctx, fetchReq, pull.Options{SkipRules: pull.StoreOnly, Progress: report})
	if err != nil {
		return rec, err
	}
	m, err := metainfo.ParseMagnet(got.Magnet)
	if err != nil {
		return rec, err
	}
	rec.Digest, rec.Infohash, rec.Author = digest.Digest(got.Digest), m.Infohash.String(), ledger.AuthorID(got.Author)
	rec.Name, rec.Size = m.Name, got.Size
	rec.platforms, err = parsePlatforms(got.Platform)
	return rec, err
}

// pinLocal fills in rec from a locally stored release of t, without fetching anything.
func (pn *Pinner) pinLocal(ctx context.Context, rec pinRecord, t authorlog.Target) (pinRecord, error) {
	t, err := pn.deps.Catalog.FollowMoves(t)
	if err != nil {
		return rec, err
	}
	records, err := pn.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return rec, err
	}
	for _, r := range records {
		ih, err := metainfo.ParseInfohash(r.Infohash)
		if err != nil {
			return rec, err
		}
		pn.deps.LocalImages.UseLocal(ih)
		if hold, ok := pn.deps.Inventory.Get(ih); ok && pn.hasPlatforms(ctx, ih, rec.platforms) {
			rec.Digest, rec.Infohash, rec.Author = r.Digest, r.Infohash, r.Author
			rec.Name, rec.Size = r.Repo+":"+r.Tag, hold.Map.Size
			return rec, nil
		}
	}
	return rec, fmt.Errorf("%w: %s is incomplete here", api.ErrNotFound, t.Text)
}

// pinDigest fills in rec for digest d. It prefers a released image, which it may fetch, and otherwise uses a local
// image that was pushed or pulled from another registry.
func (pn *Pinner) pinDigest(
	ctx context.Context, rec pinRecord, d digest.Digest, req api.PinRequest, report func(api.Progress),
) (pinRecord, error) {
	releases, err := pn.deps.Catalog.Releases(ctx, authorlog.Target{Ref: image.Ref{Digest: d}})
	if err != nil {
		return rec, err
	}
	ref, isCached := pn.cachedAs(d, pulled.ImageKey)
	for _, r := range releases {
		target := pinRecord{Infohash: r.Infohash, Author: r.Author, Name: r.Repo + ":" + r.Tag, Size: r.Size}.target()
		byLink := api.PinRequest{Target: target, NoFetch: req.NoFetch, Timeout: req.Timeout, Platform: req.Platform}
		if isCached && !pn.deps.Catalog.IsTrusted(r.Author) { // a stranger can release any registry's image
			byLink.NoFetch = true
		}
		if got, err := pn.findPin(ctx, byLink, report); err == nil {
			got.nameAsRelease(authorlog.Target{Ref: image.Ref{Repo: r.Repo, Digest: d}})
			return got, nil
		}
	}
	if isCached {
		req.Target = ref.String()
		return pn.pinThirdParty(ctx, rec, req, report)
	}
	if rec.platforms != nil {
		return rec, errAllPlatforms
	}
	if _, err := pn.deps.Blobs.Use(d); err != nil {
		return rec, fmt.Errorf("%w: %s is not here, and no known author has released it", api.ErrNotFound, d)
	}
	b, err := pn.deps.Content.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return rec, err
	}
	if _, err := image.Parse("", b); err != nil {
		return rec, fmt.Errorf("%w: %s is not an image: %w", api.ErrBadRequest, d, err)
	}
	rec.Digest = d
	missing := digest.Digest("")
	err = pn.WalkBlobs(d, func(of digest.Digest, size int64) {
		rec.Size += size
		if _, err := pn.deps.Blobs.Use(of); err != nil {
			missing = of
		}
	})
	if err == nil && missing != "" {
		err = fmt.Errorf("%w: %s, which %s needs, is not here", api.ErrNotFound, missing, d)
	}
	return rec, err
}

// Pins lists the pins, the oldest first.
func (pn *Pinner) Pins(ctx context.Context) (api.Pins, error) {
	wanted, err := pn.updateWanted(ctx)
	if err != nil {
		return api.Pins{}, err
	}
	return pn.listPins(ctx, wanted)
}

// listPins returns the pins and the followed names. It uses wanted only to count the images of each pattern, so wanted
// may be nil if those counts are not needed.
func (pn *Pinner) listPins(ctx context.Context, wanted []wantedImage) (api.Pins, error) {
	all := api.Pins{Pins: []api.Pin{}, Follows: []api.Followed{}, Loader: pn.deps.Loads.probeEngine(ctx)}
	follows, inDocker := pn.deps.PinState.Pins.allFollowed(), map[digest.Digest]*api.InDocker{}
	for _, key := range slices.Sorted(maps.Keys(follows)) {
		f := follows[key]
		d := pn.deps.Loads.describe(key, f.Digest)
		if d != nil {
			inDocker[f.Digest] = d
		}
		var sum ruleSum
		if isPattern(key) {
			sum = pn.sumRule(ctx, wanted, key)
			if sum.missing == 0 {
				f.failed = ""
			}
		}
		all.Follows = append(all.Follows, api.Followed{
			Name:      followName(pn.deps.Catalog, key),
			Added:     f.Added,
			Digest:    f.Digest.String(),
			Error:     cmp.Or(f.failed, f.Failed),
			Checked:   f.Checked,
			Docker:    d,
			Keep:      f.Keep,
			Images:    sum.images,
			Missing:   sum.missing,
			Immutable: f.isImmutable,
		})
	}
	pins := pn.deps.PinState.Pins.List()
	if len(pins) == 0 {
		return all, nil
	}
	cached, err := pn.deps.Cache.ByDigest()
	if err != nil {
		return api.Pins{}, err
	}
	for _, rec := range pins {
		p := pn.describePin(rec)
		if copies := cached[rec.Digest]; len(copies) > 0 {
			isNamed := func(img listing.CachedImage) bool { return slices.Contains(img.Names(), p.Ref) }
			img := copies[max(0, slices.IndexFunc(copies, isNamed))]
			p.Cached, _ = pn.deps.Cache.Describe(img)
			p.Ref = cmp.Or(p.Ref, img.Ref()) // earlier versions of dockchain saved no name in the pin
		}
		p.Docker = inDocker[rec.Digest]
		all.Pins = append(all.Pins, p)
	}
	return all, nil
}

func (pn *Pinner) describePin(rec pinRecord) api.Pin {
	p := api.Pin{
		Digest:    rec.Digest.String(),
		Infohash:  rec.Infohash,
		Size:      rec.Size,
		Added:     rec.Added,
		Platforms: rec.platforms.String(),
	}
	if names := pn.displayNames(rec); len(names) > 1 {
		p.Names = strings.Join(names, ",")
	}
	if rec.Follows != "" {
		p.Follows = followName(pn.deps.Catalog, rec.Follows)
	}
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil {
		p.Ref = rec.Name
		if size, whole := pn.measure(context.Background(), rec); whole {
			p.Size, p.Whole = size, true
		}
		return p
	}
	if repo, tag, ok := strings.Cut(rec.Name, ":"); rec.Author == "" {
		p.Ref = rec.Name // a shared upstream image
	} else if ok {
		p.Ref = pn.deps.Catalog.RefOf(rec.Author, repo, tag)
	}
	p.Whole = pn.hasPlatforms(context.Background(), ih, rec.platforms)
	size := rec.Size
	if rec.platforms != nil {
		size = 0 // the full image's size is unknown
	}
	p.Magnet = pn.deps.Seeder.ListedLinkTo(ih, rec.Author, rec.Name, size).String()
	c, known := pn.deps.PinState.counts.Get(ih)
	if known {
		n := c.others
		if _, whole := pn.deps.Inventory.Complete(ih); whole {
			n++
		}
		p.Holders, p.Counted = &n, c.At
	}
	return p
}

// PinStats returns the number of pinned images, and how many of them are stored on too few nodes.
func (pn *Pinner) PinStats() (pinned, scarce int) {
	for _, rec := range pn.deps.PinState.Pins.List() {
		pinned++
		if pn.isUnderReplicated(rec) {
			scarce++
		}
	}
	return pinned, scarce
}
