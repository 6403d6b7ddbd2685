package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// followRecord is the saved state of a followed name. That is usually a repository or one of its tags, whose newest
// release is kept pinned. Its key is AUTHOR-ID/REPO[:TAG], or HOST/REPO:TAG for a tag of another registry. The name may
// also be a pattern, whose images are kept without pins; see followRule.
type followRecord struct {
	Added  time.Time     `json:"added"`
	Digest digest.Digest `json:"digest,omitempty"` // the currently pinned image
	Keep   int           `json:"keep,omitempty"`   // only for patterns

	// The following fields are used only for tags of upstream registries.
	Checked    time.Time     `json:"checked,omitzero"`  // when the registry last resolved the tag
	Asked      time.Time     `json:"asked,omitzero"`    // start of the current polling interval
	RetryAfter time.Duration `json:"limited,omitempty"` // rate limit delay, counted from Asked
	Failed     string        `json:"failed,omitempty"`  // why the newest image is not pinned

	failed      string // why an author's newest release is not pinned; not saved
	platforms   platforms
	isImmutable bool // only for patterns; see immutableKey
}

func decodeFollow(b []byte) (f followRecord, err error) {
	if err := peers.DecodeStrict(b, &f); err != nil {
		return f, err
	}
	if f.Digest != "" {
		err = image.CheckDigest(f.Digest)
	}
	return f, err
}

// parseFollow returns the canonical form of a repository or tag to follow, given as AUTHOR/REPO[:TAG] or
// HOST/REPO[:TAG].
func (pn *Pinner) parseFollow(name string) (key string, err error) {
	if isPattern(name) {
		return pn.parsePattern(name)
	}
	name = pn.NormalizeName(name)
	if pn.deps.Puller.IsThirdParty(name) {
		return parseFollowedTag(name)
	}
	name, _ = pn.deps.Catalog.HostedName(name)
	ref, err := image.ParseRef(name)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if ref.Digest != "" {
		return "", fmt.Errorf("%w: to follow a repository, give its name without a digest", api.ErrBadRequest)
	}
	author, err := pn.deps.Catalog.ResolveAuthor(ref.Author)
	if err != nil {
		return "", err
	}
	key = string(author) + "/" + ref.Repo
	if name != ref.Name() {
		key += ":" + ref.Tag
	}
	return key, nil
}

// followName returns the display name of the followed repository or tag that is stored under key.
func followName(catalog releaseCatalog, key string) string {
	if isThirdPartyKey(key) {
		return key
	}
	author, rest, _ := strings.Cut(key, "/")
	return catalog.NameOf(ledger.AuthorID(author)) + "/" + rest
}

// followedKeys returns the canonical forms under which the repository or tag name is followed. There are two if it was
// followed both before and after an author claimed its host.
func (pn *Pinner) followedKeys(name string) []string {
	asTag, _ := parseFollowedTag(pn.NormalizeName(name))
	current, _ := pn.parseFollow(name)
	return slices.DeleteFunc(slices.Compact([]string{asTag, current}), func(key string) bool {
		_, ok := pn.deps.PinState.Pins.followed(key) // the key of an invalid name is ""
		return !ok
	})
}

// pinFollowed begins to follow a repository or a tag, and pins its newest release if there is
// one already.
func (pn *Pinner) pinFollowed(ctx context.Context, req api.PinRequest, report func(api.Progress)) (api.Pin, error) {
	key, err := pn.parseFollow(req.Target)
	if err != nil {
		return api.Pin{}, err
	}
	if isPattern(key) {
		return pn.followPattern(ctx, key, req)
	}
	pin := pn.pinFollowedRepo
	if host, _, _ := strings.Cut(key, "/"); isThirdPartyKey(key) {
		if req.Load && strings.Contains(host, ":") {
			return api.Pin{}, fmt.Errorf("%w: Docker cannot pull this image through a node, "+
				"because its registry has a port in its name; follow it without loading it", api.ErrBadRequest)
		}
		pin = pn.pinFollowedTag
	}
	rec, err := pin(ctx, key, req, report)
	if err != nil {
		return api.Pin{}, err
	}
	p := api.Pin{Follows: followName(pn.deps.Catalog, key)}
	if rec.Digest != "" {
		p = pn.describePin(rec)
	}
	if req.Load {
		if err := pn.deps.Loads.enable(key); err != nil {
			return p, err
		}
		p.Loader = pn.deps.Loads.probeEngine(ctx)
	}
	p.Docker = pn.deps.Loads.describe(key, rec.Digest)
	return p, nil
}

// pinFollowedRepo starts keeping the newest release of key, an author's repository or tag, pinned. It returns the pin,
// or a zero record if there is no release to pin.
func (pn *Pinner) pinFollowedRepo(
	ctx context.Context, key string, req api.PinRequest, report func(api.Progress),
) (pinRecord, error) {
	author, _, _ := strings.Cut(key, "/")
	if _, err := pn.deps.Ledger.Head(ledger.AuthorID(author)); errors.Is(err, ledger.ErrUnknownAuthor) {
		pn.deps.Syncer.FetchAwaitedLog(ctx, ledger.AuthorID(author))
	}
	if err := pn.checkReleased(ctx, key, req.Target); err != nil {
		return pinRecord{}, err
	}
	if unlock, ok := pn.deps.PinState.Pins.fetchLocks.TryLock(key); ok {
		defer pn.deps.PinState.Pins.wake()
		defer unlock()
	}
	wanted, err := parsePlatforms(req.Platform)
	if err == nil {
		err = pn.follow(key, wanted, 0, nil)
	}
	if err == nil && req.Load { // enable now, in case the first fetch is interrupted
		err = pn.deps.Loads.enable(key)
	}
	if err != nil {
		return pinRecord{}, err
	}
	rec, err := pn.pinNewest(ctx, key, req, true, report)
	if errors.Is(err, api.ErrNotFound) { // a later release will be pinned when it appears
		return pinRecord{}, nil
	}
	return rec, err
}

// FollowedAuthors returns the authors of the followed repositories, tags and patterns.
func (pn *Pinner) FollowedAuthors() (authors []ledger.AuthorID) {
	for key := range pn.deps.PinState.Pins.allFollowed() {
		first, _, _ := strings.Cut(key, "/")
		if author, err := ledger.ParseAuthorID(first); err == nil { // otherwise it is a registry
			authors = append(authors, author)
		}
	}
	return authors
}

// checkReleased returns an error if the repository or tag to follow has no release yet, because that is usually a
// typo. key is its canonical name, and typed is what the user entered.
func (pn *Pinner) checkReleased(ctx context.Context, key, typed string) error {
	author, rest, _ := strings.Cut(key, "/")
	repo, tag, tagged := strings.Cut(rest, ":")
	// Look for the release in the author's log itself, because the search index may lag behind it.
	is := func() (bool, error) {
		if tagged {
			_, err := pn.deps.Ledger.Tagged(ledger.AuthorID(author), repo, tag)
			if api.IsNotFound(err) || errors.Is(err, ledger.ErrNotFound) {
				return false, nil
			}
			return err == nil, err
		}
		tags, err := pn.deps.Ledger.Tags(ledger.AuthorID(author), repo, "", 1)
		return len(tags) > 0, err
	}
	known, err := is()
	if known || err != nil {
		return err
	}
	if _, err := pn.deps.Syncer.Refresh(ctx, ledger.AuthorID(author)); err != nil {
		return err
	}
	if known, err = is(); known || err != nil {
		return err
	}
	t, err := pn.deps.Catalog.MovedTarget(typed)
	if err != nil {
		return err
	}
	return pn.deps.Catalog.NotFoundError(t)
}

// follow records that the newest release of the repository or tag key is to be kept pinned for the wanted platforms.
// If key is already followed, it adds those platforms. keep replaces the limit of a pattern. immutable says whether
// its tags are immutable; nil leaves that as it is.
func (pn *Pinner) follow(key string, wanted platforms, keep int, immutable *bool) error {
	p := &pn.deps.PinState.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	f, known := p.follows[key]
	switch {
	case known:
		f.platforms = f.platforms.with(wanted)
	case len(p.follows) >= maxPins:
		return fmt.Errorf("%w: at most %d repositories can be followed", api.ErrBadRequest, maxPins)
	default:
		f = followRecord{Added: pn.deps.Clock.Now().UTC().Truncate(time.Second), platforms: wanted}
	}
	f.Keep = keep
	if immutable != nil {
		f.isImmutable = *immutable
	}
	return pn.putFollow(key, f)
}

var errNotFollowed = fmt.Errorf("%w: it is not followed", api.ErrNotFound)

// updateFollow applies change to the record of the followed repository or tag key, and saves it. It returns
// errNotFollowed if key is not followed.
func (pn *Pinner) updateFollow(key string, change func(*followRecord)) error {
	p := &pn.deps.PinState.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	f, known := p.follows[key]
	if !known {
		return errNotFollowed
	}
	change(&f)
	p.follows[key] = f // keeps the polling interval even if saving fails
	return pn.putFollow(key, f)
}

// putFollow saves f, the state of the followed repository or tag key. The caller holds the pinList's mutex.
func (pn *Pinner) putFollow(key string, f followRecord) error {
	err := pn.deps.Records.Update(func(tx kv.Txn) error {
		return errors.Join(
			tx.Set(followStoreKey(key), peers.Encode(f)),
			f.platforms.write(tx, followStoreKey(key)),
			writeImmutable(tx, key, f.isImmutable),
		)
	})
	if err != nil {
		return fmt.Errorf("saving which repositories are followed: %w", api.SpaceError(err))
	}
	pn.deps.PinState.Pins.follows[key] = f
	return nil
}

func (pn *Pinner) unfollow(key string) error {
	pn.deps.Loads.forget(key)
	p := &pn.deps.PinState.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	err := kv.MakeRoom(pn.deps.Records, func(tx kv.Txn) error {
		return errors.Join(
			tx.Delete(followStoreKey(key)),
			tx.Delete(loadKey+key),
			writeImmutable(tx, key, false),
			platforms(nil).write(tx, followStoreKey(key)),
		)
	})
	if err != nil {
		return fmt.Errorf("removing a followed repository: %w", api.SpaceError(err))
	}
	delete(p.follows, key)
	return nil
}

// newestRelease returns the latest unrevoked release of the followed repository or tag key. It ignores releases that
// only hold signatures of other images.
func newestRelease(ctx context.Context, catalog releaseCatalog, key string) (index.Record, error) {
	author, rest, _ := strings.Cut(key, "/")
	repo, _, _ := strings.Cut(rest, ":")
	r, err := catalog.Newest(ctx, ledger.AuthorID(author), repo, func(tag string) bool {
		return followRule{key: key}.matches(repo, tag)
	})
	if api.IsNotFound(err) {
		return r, fmt.Errorf("%w: a release of %s", api.ErrNotFound, followName(catalog, key))
	}
	return r, err
}

// pinNewest moves the pin of the followed repository or tag key to its newest release. asked is true for an explicit
// request by the user. Only then is a release that the user removed downloaded again.
func (pn *Pinner) pinNewest(
	ctx context.Context, key string, req api.PinRequest, asked bool, report func(api.Progress),
) (rec pinRecord, err error) {
	defer func() { pn.deps.PinState.Pins.setFailure(key, err) }()
	r, err := newestRelease(ctx, pn.deps.Catalog, key)
	if err != nil {
		return rec, err
	}
	f, followed := pn.deps.PinState.Pins.followed(key)
	if !followed {
		return rec, fmt.Errorf("%w: %s is not followed", api.ErrNotFound, followName(pn.deps.Catalog, key))
	}
	if have, ok := pn.deps.PinState.Pins.followedPin(key, r.Digest); ok {
		return have, nil
	}
	// Look for the user's removal only after looking for the pin. Collector.Remove marks the image as removed and then
	// unpins it, so if it took the pin away, the mark is visible by now.
	if !asked && pn.deps.LocalImages.IsRemoved(r.Infohash) {
		return rec, nil
	}
	defer pn.deps.Blobs.NewLease().AddImage(r.Digest).Release()
	target := pinRecord{Infohash: r.Infohash, Author: r.Author, Name: r.Repo + ":" + r.Tag, Size: r.Size}.target()
	for _, platform := range f.platforms.each() {
		byLink := api.PinRequest{Target: target, NoFetch: req.NoFetch, Timeout: req.Timeout, Platform: platform}
		rec, err = pn.findPin(ctx, byLink, report)
		if err != nil {
			return rec, err
		}
	}
	rec.platforms = f.platforms
	return pn.movePin(key, rec)
}

// movePin saves rec as the pin of the followed repository or tag key, and then unpins key's previous image.
func (pn *Pinner) movePin(key string, rec pinRecord) (pinRecord, error) {
	rec.Follows, rec.names = key, pinNames{{text: key, isFollowed: true}}
	rec, err := pn.putPin(rec)
	if err != nil {
		return rec, err
	}
	if rec.Infohash != "" && pn.deps.LocalImages.IsRemoved(rec.Infohash) { // the user removed it after the fetch
		return rec, errors.Join(fmt.Errorf("%w: it was removed", api.ErrNotFound), pn.dropPin(rec.Digest))
	}
	err = pn.updateFollow(key, func(f *followRecord) { f.Digest = rec.Digest })
	if errors.Is(err, errNotFollowed) { // unfollowed during the fetch
		return rec, errors.Join(err, pn.dropFollowPins(key, ""))
	}
	if err == nil {
		err = pn.dropFollowPins(key, rec.Digest)
	}
	pn.deps.PinState.Pins.wake()
	pn.deps.Loads.notify()
	return rec, err
}

// dropFollowPins removes the followed repository or tag key from the names of all pins but that of image except.
func (pn *Pinner) dropFollowPins(key string, except digest.Digest) error {
	name := pinName{text: key, isFollowed: true}
	for _, old := range pn.deps.PinState.Pins.List() {
		if old.Digest == except || !slices.Contains(old.names, name) {
			continue
		}
		if err := pn.dropNames(old.Digest, name); err != nil {
			return err
		}
	}
	return nil
}
