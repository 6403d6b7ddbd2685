package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// maxVisibilityChecks bounds the registries asked at once what they give to anybody.
	maxVisibilityChecks = 32
	// visibilityCheckTimeout is how long one may take.
	visibilityCheckTimeout = 30 * time.Second
	// visibilityScanInterval is how often it is looked for images that neighbours may have too.
	visibilityScanInterval = time.Minute
	// visibilityCheckInterval keeps a registry from being asked about all of its repositories at once.
	visibilityCheckInterval = time.Second
	// renewAfter is how old a record may be of what neighbours use.
	renewAfter = time.Hour
)

// visibilityUpstream is an Upstream that knows what a registry gives to anybody.
type visibilityUpstream interface {
	HasLogin(ref upstream.Ref) bool
	IsOpen(ctx context.Context, ref upstream.Ref) (bool, error)
	IsInner(ctx context.Context, ref upstream.Ref) bool
}

// anonymousAudience is what it means that a registry wants no login.
func anonymousAudience(ctx context.Context, u visibilityUpstream, ref upstream.Ref) Audience {
	if u.IsInner(ctx, ref) {
		return AudienceIntranet
	}
	return AudiencePublic
}

// checkVisibility finds out, beside a pull, whether a registry gives a document or a layer to anybody,
// so that neighbours may have it from here.
func (p *Puller) checkVisibility(ref upstream.Ref) *Visibility {
	u, ok := p.deps.Upstream.(visibilityUpstream)
	if !ok {
		return KnownVisibility(AudienceUnknown)
	}
	begin := func() *Visibility {
		o := NewVisibility()
		if u.HasLogin(ref) {
			o = p.loginVisibility(ref)
		}
		if c, ok := u.(interface{ IsPrivate(upstream.Ref) bool }); ok {
			asked := ref
			o.isPrivate = func() bool { return c.IsPrivate(asked) }
		}
		return o
	}
	task, leave, err := p.visibilityChecks.Join(ref.Name(), begin, func(ctx context.Context, t *transfers.Task[*Visibility]) error {
		if !u.HasLogin(ref) {
			t.Value.Resolve(anonymousAudience(ctx, u, ref))
			return nil
		}
		if with := p.deps.Grants.ManifestsWith(ref.Name(), ref.Digest); len(with) > 0 { // it is a layer
			ref.Digest = with[0].Digest
		}
		given, err := p.pulled().checkPublic(ctx, u, ref)
		t.Value.Resolve(given)
		return err
	})
	if err != nil {
		return KnownVisibility(AudienceUnknown)
	}
	leave()
	return task.Value
}

// pulledImage is the record of one, below ImageKey.
type pulledImage struct {
	Root    image.Descriptor `json:"root"`
	Checked time.Time        `json:"checked"`
	// Public tells whether its registry gives it to anybody. Nil: it was not asked.
	Public *bool `json:"open,omitempty"`
}

func decodePulled(b []byte) (a pulledImage, err error) {
	if err := json.Unmarshal(b, &a); err != nil {
		return a, err
	}
	return a, image.CheckDescriptor(a.Root)
}

// isPublic reports whether neighbours may have an image: its registry said so, or gave it without
// a login.
func (pl pulledStore) isPublic(a pulledImage) bool {
	if a.Public != nil {
		return *a.Public
	}
	return pl.site.IsShared(a.Root.Digest)
}

// A pulledStore records which pulled images are public, and shares their blobs with neighbours accordingly.
type pulledStore struct {
	records kv.Bucket
	clock   clock.Source
	seeder  *images.Seeder
	site    *Site
	log     *slog.Logger
}

// pulled returns the store of the images that p has pulled.
func (p *Puller) pulled() pulledStore {
	return pulledStore{
		records: p.deps.Store.Upstream(),
		clock:   p.deps.Clock,
		seeder:  p.deps.Seeder,
		site:    p.deps.Site,
		log:     p.log,
	}
}

// checkPublic asks a registry without a login, and notes what that means for the images here.
func (pl pulledStore) checkPublic(ctx context.Context, u visibilityUpstream, ref upstream.Ref) (Audience, error) {
	open, err := u.IsOpen(ctx, ref)
	switch {
	case errors.Is(err, upstream.ErrNotFound):
		return AudienceAuthenticated, pl.setPublic(ref.Name(), ref.Digest, AudienceAuthenticated)
	case err != nil:
		pl.log.Debug("registry does not tell what it gives to anybody", "ref", ref, "err", err)
		return AudienceUnknown, nil
	case open:
		to := anonymousAudience(ctx, u, ref)
		return to, pl.setPublic(ref.Name(), "", to)
	}
	return AudienceAuthenticated, pl.setPublic(ref.Name(), "", AudienceAuthenticated)
}

// setPublic notes whether a registry gives the images of a name to anybody, or one of them, and
// lets neighbours have what is here of them, or no more.
func (pl pulledStore) setPublic(name string, only digest.Digest, to Audience) error {
	open := to != AudienceAuthenticated
	news := map[string]pulledImage{}
	err := pl.records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(ImageKey+name+"@", "") {
			a, err := decodePulled(b)
			if err == nil && (a.Public == nil || *a.Public != open) && (only == "" || only == a.Root.Digest) {
				a.Public = &open
				news[ImageKey+name+"@"+key] = a
			}
		}
		return tx.Err()
	})
	if err != nil || len(news) == 0 {
		return err
	}
	if err := pl.records.Update(func(tx kv.Txn) error { return setImages(tx, news) }); err != nil {
		return fmt.Errorf("saving which images are public: %w", err)
	}
	pl.reshare(news, to)
	return nil
}

// setImages writes records, but for those that gave way meanwhile.
func setImages(tx kv.Txn, images map[string]pulledImage) error {
	for key, a := range images {
		if _, err := tx.Get(key); errors.Is(err, kv.ErrNotFound) {
			continue
		}
		b, err := json.Marshal(a)
		if err == nil {
			err = tx.Set(key, b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reshare lets neighbours have what is here of some images that are open now, but for what is
// also in others that are not: it may have come from there. Of images that are open no more,
// what is in others that are stays shared.
func (pl pulledStore) reshare(images map[string]pulledImage, to Audience) {
	open := to != AudienceAuthenticated
	except := map[digest.Digest]bool{}
	pl.eachImage(func(_ string, a pulledImage) {
		if pl.isPublic(a) != open {
			for _, d := range pl.blobsOf(a.Root) {
				except[d] = true
			}
		}
	})
	for _, a := range images {
		blobs := slices.DeleteFunc(pl.blobsOf(a.Root), func(d digest.Digest) bool { return except[d] })
		if open {
			pl.site.shareAs(to, blobs...)
		} else {
			pl.site.Unshare(blobs...)
		}
	}
}

// eachImage tells the images that were pulled from other registries, with their names.
func (pl pulledStore) eachImage(tell func(name string, a pulledImage)) {
	type named struct {
		name string
		pulledImage
	}
	var all []named
	err := pl.records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(ImageKey, "") {
			if a, err := decodePulled(b); err == nil {
				name, _, _ := strings.Cut(key, "@")
				all = append(all, named{name, a})
			}
		}
		return tx.Err()
	})
	if err != nil {
		pl.log.Warn("cannot read the images of other registries", "err", err)
	}
	for _, p := range all {
		tell(p.name, p.pulledImage)
	}
}

// blobsOf are a document and what it lists. The manifests of an index that were pulled are
// images by themselves.
func (pl pulledStore) blobsOf(root image.Descriptor) []digest.Digest {
	b, err := pl.seeder.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return nil
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil {
		return nil
	}
	all := []digest.Digest{root.Digest}
	if doc.Config != nil {
		all = append(all, doc.Config.Digest)
	}
	for _, l := range doc.Layers {
		all = append(all, l.Digest)
	}
	return all
}

// Run finds out, until ctx ends, whether neighbours may have images that nobody told of yet:
// earlier versions pulled them, or their registry could not be asked.
func (p *Puller) Run(ctx context.Context) {
	for retry.Sleep(ctx, visibilityScanInterval) {
		p.deps.Site.SaveShared()
		p.prunePermits()
		if u, ok := p.deps.Upstream.(visibilityUpstream); ok && p.deps.Site.HasNeighbours() {
			p.pulled().checkUnknown(ctx, u)
		}
	}
}

func (pl pulledStore) checkUnknown(ctx context.Context, u visibilityUpstream) {
	unknown := map[string]digest.Digest{}
	pl.eachImage(func(name string, a pulledImage) {
		if a.Public == nil && !pl.isPublic(a) {
			unknown[name] = a.Root.Digest
		}
	})
	for name, d := range unknown {
		ref, err := upstream.ParseRef(name + "@" + d.String())
		if err == nil {
			_, err = pl.checkPublic(ctx, u, ref)
		}
		if err != nil {
			pl.log.Debug("image is not shared", "name", name, "err", err)
		}
		if !retry.Sleep(ctx, visibilityCheckInterval) {
			return
		}
	}
}

// TouchServed has the images count as used that neighbours took something of: theirs may be the
// only use of the last copy on a site.
func (p *Puller) TouchServed() {
	given := p.deps.Site.DrainServed()
	if len(given) == 0 {
		return
	}
	pulled := p.pulled()
	pulled.eachImage(func(name string, a pulledImage) {
		if !slices.ContainsFunc(pulled.blobsOf(a.Root), func(d digest.Digest) bool { _, is := given[d]; return is }) {
			return
		}
		p.deps.Seeder.Touch(a.Root.Digest)
		if p.deps.Clock.Now().Sub(a.Checked) > renewAfter {
			pulled.touch(name, a)
		}
	})
}

// touch has an image count as pulled now: of too many of one name the oldest are forgotten.
func (pl pulledStore) touch(name string, a pulledImage) {
	a.Checked = pl.clock.Now().UTC()
	key := ImageKey + name + "@" + a.Root.Digest.String()
	err := pl.records.Update(func(tx kv.Txn) error { return setImages(tx, map[string]pulledImage{key: a}) })
	if err != nil {
		pl.log.Warn("cannot save that neighbours use an image; it may be forgotten", "name", name, "err", err)
	}
}
