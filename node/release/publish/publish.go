package publish

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// EngineTransport is the transport name of the Docker Engine, the default source of images.
const EngineTransport = "docker-daemon"

// Publish imports an image, derives its torrents, releases it in this node's log
// and announces it. When it returns without error the release is durable, also at the keeper if there is one.
func (p *Publisher) Publish(
	ctx context.Context, req api.PublishRequest, report func(api.Progress),
) (api.Published, error) {
	defer p.deps.HoldPatches()()
	report = transfers.Reporter(report)
	refs, err := p.ownRefs(req)
	if err != nil {
		return api.Published{}, err
	}
	if err := checkReadme(req); err != nil {
		return api.Published{}, err
	}
	pub, err := p.begin(ctx, refs, req.Way, report)
	if err != nil {
		return api.Published{}, err
	}
	defer pub.close() // once the image is registered
	pub.stage.name = req.Stage
	if pub.keeper == nil && p.deps.Me.Restored.Unsure() { // fail before the import; signing checks again
		if err := p.deps.Signer.EnsureReady(ctx); err != nil {
			return api.Published{}, fmt.Errorf("signing the release: nothing was read yet: %w", err)
		}
	}
	toImport := ImportRequest{PublishRequest: req}
	others := referrerSources{pushed: req.Pushed, imported: newImportedReferrers(&toImport, pub.lease)}
	src, err := p.readSource(ctx, pub, toImport)
	if err != nil {
		return api.Published{}, err
	}
	if err := pub.prefetchProofs(ctx, src.Image); err != nil {
		return api.Published{}, err
	}
	if req = src.inherit(req); src.entry != nil {
		others.released = src.entry.Release.Repo
		others.pushed = authorlog.SelfAuthor + "/" + others.released
	}
	ref, img, root := refs[0], src.Image, src.Root
	toUpdate, stop := p.startCostEstimate(ctx, ref, img)
	defer stop()
	d, err := p.prepare(ctx, pub, img, req.Propose)
	if err != nil {
		return api.Published{}, explainNotKept(err, ref)
	}
	release := releaseOf(req, ref, img, d, digest.FromBytes(d.MapBytes), p.deps.Clock.Now())
	if req.Propose {
		if err := p.RetainProposed(root.Digest, release.Torrents.Digest); err != nil {
			return api.Published{}, api.SpaceError(err)
		}
		return p.proposeRelease(ctx, ref, release)
	}
	hasEarlier, err := pub.hasRepository(ctx, ref.Repo)
	if err != nil {
		return api.Published{}, err
	}
	revoked := p.revokedWarning(ctx, root.Digest)
	var named []plannedRelease
	referrers, err := p.commitWithReferrers(ctx, pub, others, documentsOf(img), func() (err error) {
		named, err = p.addNames(ctx, pub, req, src, d)
		return err
	})
	if err != nil {
		return api.Published{}, err
	}
	for _, r := range named {
		p.deps.LocalImages.RecordName(seed.NamedImage{Author: p.deps.Me.ID, Release: &r.release})
	}
	report(api.Progress{Step: "announce", Item: d.Infohash.String()})
	pub.announce(ctx)
	out := pub.result(named)
	out.PublishedBeside, out.PublishedUpdate = api.PublishedBeside{Foreign: len(img.Foreign), Referrers: referrers}, toUpdate()
	out.Readme = documents.DescribeReadme(req.Readme)
	out.QuotaWarning = p.deps.Signer.QuotaWarningAt(ctx, pub.logSize())
	out.Layers, out.RevokedWarning, out.FromRelease = img.Layers(), revoked, src.entry != nil
	if pub.keeper != nil {
		out.Keeper, out.Displaced = pub.keeper.Address, strings.Join(pub.keeper.Displaced, ",")
		out.BytesSent, out.BytesReused = pub.keeper.Sent, pub.keeper.Reused
		// A job lacks the previous image to compare with, so estimate the update from the blobs that the keeper lacked.
		if hasEarlier {
			out.CompressedToUpdate = p.deps.Updater.CompressedBytes(img, func(d digest.Digest) bool { return pub.keeper.Lacked[d] })
		}
	}
	return out, nil
}

// addNames adds a release of src to pub under each of the publication's names, and returns those releases. Before them,
// it adds the README of req once for each repository.
func (p *Publisher) addNames(
	ctx context.Context, pub *publication, req api.PublishRequest, src source, d *seed.DerivedTorrents,
) (named []plannedRelease, err error) {
	// Each repository gets the README, because its later releases inherit it.
	for _, ref := range pub.repositories() {
		if err := pub.addDocument(ctx, documents.ReadmeKind, ref, src.Root.Digest, []byte(req.Readme)); err != nil {
			return nil, err
		}
	}
	now := p.deps.Clock.Now()
	for _, ref := range pub.refs {
		var r plannedRelease
		if image.IsBesideTag(ref.Tag) {
			r, err = p.addBesideTag(ctx, pub, ref, src.Root)
		} else {
			r = pub.addRelease(ctx, releaseOf(req, ref, src.Image, d, digest.FromBytes(d.MapBytes), now), d)
		}
		if err != nil {
			return nil, err
		}
		if named = append(named, r); src.entry != nil {
			p.guardSource(r, src)
		}
	}
	return named, nil
}

// prepare returns the torrents of img. It derives them while it uploads img to the keeper and builds the file indexes
// of its layers. It adds those indexes to pub as an attached document, unless the release is only proposed. A promoted
// image skips this work, and keeps its signed torrents.
func (p *Publisher) prepare(
	ctx context.Context, pub *publication, img *image.Image, isProposed bool,
) (d *seed.DerivedTorrents, _ error) {
	pub.offerNames(ctx, img.Root.Digest)
	if signed, err := pub.promote(ctx, img); err != nil || signed != nil {
		return signed, err
	}
	if err := pub.fetchReleasedParts(ctx, img); err != nil {
		return nil, err
	}
	report := pub.report
	if pub.keeper != nil {
		report = transfers.Reporter(nil) // the upload's progress stands for all
	}
	pub.addContent(img)
	var indexes []byte
	g, working := errgroup.WithContext(ctx)
	g.Go(func() error { return pub.upload(working) })
	g.Go(func() (err error) {
		indexing := p.startIndexing(working, img)
		d, _, err = p.deps.Content.StoreTorrents(working, pub.lease, img, report)
		indexes = indexing(report)
		return err
	})
	if err := g.Wait(); err != nil || isProposed {
		return d, err
	}
	return d, pub.addDocument(ctx, documents.IndexesKind, pub.refs[0], img.Root.Digest, indexes)
}

// startCostEstimate estimates in the background how many bytes a user of ref's previous release must download to get
// img. wait returns the estimate. It blocks for at most a quarter of the time since the estimate began, or one second
// if that is longer. stop cancels the estimate.
func (p *Publisher) startCostEstimate(
	ctx context.Context, ref image.Ref, img *image.Image,
) (wait func() api.PublishedUpdate, stop func()) {
	began, before := time.Now(), p.deps.Clock.Now()
	ctx, cancel := context.WithCancel(ctx)
	n, done := api.PublishedUpdate{}, make(chan struct{})
	go func() {
		defer close(done)
		n.CompressedToUpdate = p.deps.Updater.CompressedCost(ctx, p.deps.Me.ID, ref.Repo, ref.Tag, img, before)
		n.ToUpdate = p.deps.Updater.Cost(ctx, p.deps.Me.ID, ref.Repo, ref.Tag, img, before)
	}()
	stop = func() {
		cancel()
		<-done
	}
	return func() api.PublishedUpdate {
		enough := time.AfterFunc(max(time.Second, time.Since(began)/4), cancel)
		defer enough.Stop()
		<-done
		return n
	}, stop
}

// releaseOf returns the log statement that releases img under ref, with its torrents d. The title, description and
// labels of req take precedence over the image's own.
func releaseOf(
	req api.PublishRequest, ref image.Ref, img *image.Image, d *seed.DerivedTorrents, mapDigest digest.Digest, now time.Time,
) ledger.Release {
	r := ledger.Release{
		Repo: ref.Repo,
		Tag:  ref.Tag,
		Image: ledger.Descriptor{
			MediaType: img.Root.MediaType, Digest: img.Root.Digest, Size: img.Root.Size,
		},
		Size:     d.Map.Size,
		Infohash: d.Infohash.String(),
		Torrents: ledger.Descriptor{
			MediaType: image.MediaTypeTorrents, Digest: mapDigest, Size: int64(len(d.MapBytes)),
		},
		Layers:      img.Layers(),
		Title:       authorlog.FirstNonEmpty(req.Title, labelOf(img, "org.opencontainers.image.title")),
		Description: authorlog.FirstNonEmpty(req.Description, labelOf(img, "org.opencontainers.image.description")),
		Labels:      map[string]string{},
		Created:     now.UTC().Truncate(time.Second),
	}
	for k, v := range img.Labels {
		r.Labels[k] = v
	}
	for k, v := range req.Labels {
		r.Labels[k] = v
	}
	for _, p := range img.Platforms {
		r.Platforms = append(r.Platforms, image.FormatPlatform(p))
	}
	return r.Fit()
}

// labelOf returns the image's annotation with the given key, or else its config label.
func labelOf(img *image.Image, key string) string {
	return authorlog.FirstNonEmpty(img.Annotations[key], img.Labels[key])
}

// proposeRelease handles an author whose log entries need several keys' signatures. It returns r as a proposal for the
// holders of the other keys to sign. The image is not seeded or announced until they have.
func (p *Publisher) proposeRelease(ctx context.Context, ref image.Ref, r ledger.Release) (api.Published, error) {
	said, err := p.deps.Signer.ProposeRelease(ctx, r)
	if err != nil {
		return api.Published{}, fmt.Errorf("proposing the release: %w", err)
	}
	ih, err := metainfo.ParseInfohash(r.Infohash)
	return api.Published{
		Ref: ref.String(), Digest: r.Image.Digest.String(), Author: said.Author, Entry: said.Entry, Size: r.Size,
		Layers: r.Layers,
		Magnet: p.deps.Seeder.LinkTo(ih, p.deps.Me.ID, ref.Repo+":"+ref.Tag, r.Size).String(), Proposal: said.Proposal,
	}, err
}

// checkNotBlocked returns an error if the image to publish, or its repository, is on the blocklist.
func (p *Publisher) checkNotBlocked(repo string, root digest.Digest) error {
	blocks := p.deps.Blocks
	if b := cmp.Or(blocks.Of(root.String()), blocks.OfRepository(p.deps.Me.ID, repo)); b != nil {
		return b.Refusal(authorlog.SelfAuthor + "/" + repo)
	}
	return nil
}

// checkReadme validates the README of req, if it has one.
func checkReadme(req api.PublishRequest) error {
	if req.Readme == "" {
		return nil
	}
	if req.Propose {
		return fmt.Errorf("%w: a README cannot be proposed to others yet; propose the release without it", api.ErrBadRequest)
	}
	return documents.ValidateReadme(req.Readme)
}
