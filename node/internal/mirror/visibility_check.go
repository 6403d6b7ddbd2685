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
	// maxVisibilityChecks limits concurrent checks of whether an image is public.
	maxVisibilityChecks = 32
	// visibilityCheckTimeout limits one check of whether an image is public.
	visibilityCheckTimeout = 30 * time.Second
	// visibilityScanInterval is how often Run checks the pulled images for which it is not yet known whether they need
	// a login.
	visibilityScanInterval = time.Minute
	// visibilityCheckInterval is the pause between background checks of whether an image needs a login. It avoids
	// bursts of registry requests.
	visibilityCheckInterval = time.Second
	// renewAfter is the minimum time between updates of a cached image's last-use time when nearby nodes download it.
	renewAfter = time.Hour
)

// visibilityUpstream is an Upstream that can check whether an image is available without a login.
type visibilityUpstream interface {
	HasLogin(ref upstream.Ref) bool
	IsOpen(ctx context.Context, ref upstream.Ref) (bool, error)
	IsInner(ctx context.Context, ref upstream.Ref) bool
}

// anonymousAudience returns who can download an image that needs no login: intranet or public, depending on the
// registry's address.
func anonymousAudience(ctx context.Context, u visibilityUpstream, ref upstream.Ref) Audience {
	if u.IsInner(ctx, ref) {
		return AudienceIntranet
	}
	return AudiencePublic
}

// checkVisibility starts a background check of whether ref is available without a login, which decides whether it may
// be served to neighbours.
func (p *Puller) checkVisibility(ref upstream.Ref) *Visibility {
	u, ok := p.deps.Upstream.(visibilityUpstream)
	if !ok {
		return KnownVisibility(AudienceUnknown)
	}
	if p.deps.Restricted.Has(ref) {
		return p.restrictedVisibility(ref)
	}
	begin := func() *Visibility {
		o := NewVisibility()
		if u.HasLogin(ref) {
			o = p.loginVisibility(ref)
		}
		return p.withGuards(o, ref)
	}
	task, leave, err := p.visibilityChecks.Join(ref.Name(), begin, func(ctx context.Context, t *transfers.Task[*Visibility]) error {
		if !u.HasLogin(ref) {
			t.Value.Resolve(anonymousAudience(ctx, u, ref))
			return nil
		}
		if with := p.deps.Grants.ManifestsWith(ref.Name(), ref.Digest); len(with) > 0 { // a layer: check its manifest
			ref.Digest = with[0].Digest
		}
		given, err := p.pulled().checkPublic(ctx, u, ref)
		t.Value.Resolve(given)
		return err
	})
	if err != nil {
		return p.withGuards(KnownVisibility(AudienceUnknown), ref)
	}
	leave()
	return task.Value
}

// withGuards adds to o the checks that apply to ref's repository whatever its audience is, and returns o.
func (p *Puller) withGuards(o *Visibility, ref upstream.Ref) *Visibility {
	if c, ok := p.deps.Upstream.(interface{ IsPrivate(upstream.Ref) bool }); ok {
		o.isPrivate = func() bool { return c.IsPrivate(ref) }
	}
	o.takeSample = func(ctx context.Context, l image.Descriptor) *sample { return p.takeSample(ctx, ref, l) }
	o.isWithheld = func(d digest.Digest) bool {
		return p.belongsToOthers(upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: d})
	}
	return o
}

// pulledImage is the stored record of a pulled image, under ImageKey.
type pulledImage struct {
	Root    image.Descriptor `json:"root"`
	Checked time.Time        `json:"checked"`
	// Public says whether the image is available without a login. It is nil if that was not checked.
	Public *bool `json:"open,omitempty"`
}

func decodePulled(b []byte) (a pulledImage, err error) {
	if err := json.Unmarshal(b, &a); err != nil {
		return a, err
	}
	return a, image.CheckDescriptor(a.Root)
}

// isPublic reports whether an image may be served to neighbours: a check found it public, or it was pulled without a
// login.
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
	// needsProof means that a public manifest is not enough to share the blobs that it lists.
	needsProof bool
}

// pulled returns the store of the images that p has pulled.
func (p *Puller) pulled() pulledStore {
	return pulledStore{
		records:    p.deps.Store.Upstream(),
		clock:      p.deps.Clock,
		seeder:     p.deps.Seeder,
		site:       p.deps.Site,
		log:        p.log,
		needsProof: p.deps.Access != nil,
	}
}

// checkPublic requests ref without a login to learn who can download it. It saves the result for the images pulled
// from that repository, and returns it.
func (pl pulledStore) checkPublic(ctx context.Context, u visibilityUpstream, ref upstream.Ref) (Audience, error) {
	open, err := u.IsOpen(ctx, ref)
	switch {
	case errors.Is(err, upstream.ErrNotFound):
		return AudienceAuthenticated, pl.setPublic(ref.Name(), ref.Digest, AudienceAuthenticated)
	case err != nil:
		pl.log.Debug("cannot check whether an image is public", "ref", ref, "err", err)
		return AudienceUnknown, nil
	case open:
		to := anonymousAudience(ctx, u, ref)
		return to, pl.setPublic(ref.Name(), "", to)
	}
	return AudienceAuthenticated, pl.setPublic(ref.Name(), "", AudienceAuthenticated)
}

// setPublic records that the images pulled from repository name can be downloaded by the audience to. If the digest
// only is not empty, just that image is updated. It then grants or withdraws nearby nodes' access to the blobs.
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

// setImages updates image records by key, skipping those that were deleted meanwhile.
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

// reshare grants or withdraws nearby nodes' access to the blobs of images. to says who can now download the images
// from their registry. It grants no access to a blob that a private image also contains, because the blob may have
// come from that image. It keeps access to a blob that a public image still contains.
func (pl pulledStore) reshare(images map[string]pulledImage, to Audience) {
	open := to != AudienceAuthenticated
	if open && pl.needsProof {
		return
	}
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

// eachImage calls the function with the name and record of each image pulled from an upstream registry.
func (pl pulledStore) eachImage(visit func(name string, a pulledImage)) {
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
		visit(p.name, p.pulledImage)
	}
}

// blobsOf returns the digests of root, its config and its layers. It omits an index's manifests, which have their own
// records once they are pulled.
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

// Run does periodic upkeep until ctx ends. It saves which blobs nearby nodes may download, and deletes expired records
// of registry access. It also checks whether cached images need a login, where that is unknown because they were
// pulled by an earlier version or during a registry outage.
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

// TouchServed marks images as used if nearby nodes downloaded any of their blobs. Otherwise this node could evict an
// image that it does not use itself, although those nodes have no other nearby source.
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

// touch saves the record of pulled image a with the current time. This delays its eviction, because a repository's
// oldest records are deleted first.
func (pl pulledStore) touch(name string, a pulledImage) {
	a.Checked = pl.clock.Now().UTC()
	key := ImageKey + name + "@" + a.Root.Digest.String()
	err := pl.records.Update(func(tx kv.Txn) error { return setImages(tx, map[string]pulledImage{key: a}) })
	if err != nil {
		pl.log.Warn("cannot save that neighbours use an image; it may be forgotten", "name", name, "err", err)
	}
}
