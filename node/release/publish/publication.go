package publish

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A publication collects the log entries of one publish, in the order in which they will be signed, and the content
// that they name. The release comes after its attached documents and referrers, so a peer that has the log up to the
// release knows those too.
type publication struct {
	publisher *Publisher
	// refs are the names to publish under. Uploads to the keeper are offered under the first.
	refs   []image.Ref
	lease  *blobs.Lease
	keeper *keeper.Session // nil without a keeper
	stage  stage
	report func(api.Progress)

	entries  []*signing.Pending
	releases []plannedRelease
	unsent   keeper.Offer // content that the keeper has not got yet
	// onCommit has the functions to call after a successful commit. Their errors are only logged.
	onCommit []func() error
}

type plannedRelease struct {
	*signing.Pending
	torrents *seed.DerivedTorrents
	release  ledger.Release
	// previous is the tag's valid release at the time of signing. It stays zero if there is none.
	previous *ledger.Release
}

// isStored reports whether this node has the release's layers. It is false for a promoted image whose layers only the
// keeper has.
func (r plannedRelease) isStored() bool { return r.torrents.Info != nil }

// begin starts a publication. The caller must close it.
func (p *Publisher) begin(
	ctx context.Context, refs []image.Ref, opts api.Way, report func(api.Progress),
) (*publication, error) {
	s, err := p.deps.Signer.OpenKeeperToPublish(ctx, opts)
	if err != nil {
		return nil, err
	}
	return &publication{publisher: p, refs: refs, lease: p.deps.Blobs.NewLease(), keeper: s, report: report}, nil
}

func (pub *publication) close() {
	pub.keeper.Close()
	pub.lease.Release()
}

// repositories returns one of the publication's names for each repository that they cover: the first in that
// repository.
func (pub *publication) repositories() (first []image.Ref) {
	for _, ref := range pub.refs {
		if !slices.ContainsFunc(first, func(r image.Ref) bool { return r.Repo == ref.Repo }) {
			first = append(first, ref)
		}
	}
	return first
}

// addContent queues img and its blobs for the next upload to the keeper.
func (pub *publication) addContent(img *image.Image) {
	root := img.Root
	pub.unsent.Images = append(pub.unsent.Images, image.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size})
	for _, b := range img.Blobs {
		pub.unsent.Blobs = append(pub.unsent.Blobs, image.Descriptor{Digest: b.Digest, Size: b.Size})
	}
}

// offerNames says in the next upload that the image root will be released, and adds the publication's further names if
// they are new for it. The keeper may delete other images to free space for an upload. This lets it refuse a name
// before it has done so.
func (pub *publication) offerNames(ctx context.Context, root digest.Digest) {
	pub.unsent.Release = root
	for _, ref := range pub.refs[1:] {
		e, _ := pub.currentRelease(ctx, ref) // in doubt, the name is new
		isNew := e == nil || e.Release.Image.Digest != root
		if isNew && !image.IsBesideTag(ref.Tag) {
			pub.unsent.Also = append(pub.unsent.Also, ref.Repo+":"+ref.Tag)
		}
	}
}

// addImageOf queues the stored image of release r for the next upload to the keeper. r's name replaces the
// publication's names, so the upload is offered under it.
func (pub *publication) addImageOf(ctx context.Context, r *ledger.Release) error {
	pub.lease.AddImage(r.Image.Digest)
	img, err := image.Walk(ctx, rootOf(r), pub.publisher.deps.Content.ReadDocument)
	if err != nil {
		return fmt.Errorf("reading the image of %s:%s: %w", r.Repo, r.Tag, err)
	}
	pub.refs = []image.Ref{{Repo: r.Repo, Tag: r.Tag}}
	pub.addContent(img)
	return nil
}

// require adds a precondition to r. check runs just before r would be signed, and its error fails the commit.
func (r plannedRelease) require(check func() error) {
	find := r.FindExisting
	r.FindExisting = func() (uint64, bool, error) {
		if err := check(); err != nil {
			return 0, false, err
		}
		return find()
	}
}

// addRelease adds the release r, with its torrents d, to the entries to sign. The commit skips it if the tag's latest
// release is identical and not revoked.
func (pub *publication) addRelease(ctx context.Context, r ledger.Release, d *seed.DerivedTorrents) plannedRelease {
	previous := new(ledger.Release)
	find := func() (uint64, bool, error) {
		*previous = ledger.Release{} // an earlier attempt has seen another state of the log
		e, err := pub.currentRelease(ctx, image.Ref{Repo: r.Repo, Tag: r.Tag})
		if err != nil || e == nil {
			return 0, false, err
		}
		*previous = *e.Release
		return e.Index, signing.SameRelease(*e.Release, r), nil
	}
	planned := plannedRelease{&signing.Pending{Statement: &r, FindExisting: find}, d, r, previous}
	pub.entries, pub.releases = append(pub.entries, planned.Pending), append(pub.releases, planned)
	return planned
}

// addDocument adds a log entry to pub that attaches document, such as a README, to the image root. It also queues the
// document for upload to the keeper. It does nothing if the document is empty.
func (pub *publication) addDocument(
	ctx context.Context, kind *documents.Kind, ref image.Ref, root digest.Digest, document []byte,
) error {
	if len(document) == 0 {
		return nil
	}
	entry, err := pub.publisher.deps.Documents.Plan(ctx, kind, root, ref.Repo+":"+ref.Tag, document)
	if err != nil {
		return err
	}
	pub.findDocumentByProofs(ctx, entry, kind)
	pub.entries = append(pub.entries, entry)
	pub.stage.documents = append(pub.stage.documents, document)
	pub.unsent.Blobs = append(pub.unsent.Blobs, image.Descriptor{Digest: digest.FromBytes(document), Size: int64(len(document))})
	return nil
}

// upload sends the content that was queued since the last call to the keeper. Without a keeper, it only empties the
// queue.
func (pub *publication) upload(ctx context.Context) error {
	offer, deps := pub.unsent, &pub.publisher.deps
	if pub.unsent = (keeper.Offer{}); pub.keeper == nil || len(offer.Blobs) == 0 {
		return nil
	}
	offer.Repo, offer.Tag = pub.refs[0].Repo, pub.refs[0].Tag
	item := slices.Concat(offer.Images, offer.Blobs)[0].Digest.String()
	return pub.keeper.Upload(ctx, offer, keeper.Source{
		Stat:   deps.Blobs.Stat,
		Open:   deps.Blobs.Open,
		Chunks: deps.Updater.ChunkList,
		Gzip:   deps.Updater,
		Report: func(done, total int64) {
			pub.report(api.Progress{Step: "upload", Item: item, Done: done, Total: total})
		},
	})
}

// commit uploads the remaining content to the keeper, and signs the entries. Only then does it register the images for
// seeding, so that unsigned content is never seeded. After a crash in between, the seeder's RestoreOwnReleases
// registers them at the next start.
func (pub *publication) commit(ctx context.Context) error {
	if err := pub.upload(ctx); err != nil {
		return err
	}
	deps := &pub.publisher.deps
	err := deps.Signer.AppendAll(ctx, pub.keeper, pub.entries)
	for _, r := range pub.releases {
		if r.Proved == nil || !r.isStored() || signing.UsesProofs(pub.keeper) { // seeding needs the log
			continue
		}
		deps.Seeder.RegisterSigned(ctx, r.torrents.Map, r.release.Torrents.Digest)
		if pub.keeper != nil {
			deps.OnKept(r.torrents.Infohash)
		}
	}
	if err != nil {
		return fmt.Errorf("signing the release: %w", api.SpaceError(err))
	}
	for _, record := range pub.onCommit {
		if err := record(); err != nil {
			pub.publisher.log.Warn("cannot record that a push is published", "err", err)
		}
	}
	return nil
}

// announce tells the network of the releases, and waits for that. If there is a keeper, the keeper announces them. This
// node then only advertises the images that it can seed, and need not wait.
func (pub *publication) announce(ctx context.Context) {
	deps := &pub.publisher.deps
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, r := range pub.releases {
		if d := r.torrents; pub.keeper == nil {
			wg.Go(func() { deps.Seeder.Announce(ctx, d.Infohash, d.Map, r.Proved) })
		} else if r.isStored() && !signing.UsesProofs(pub.keeper) {
			deps.Seeder.Provide(d.Infohash, d.Map)
		}
		if r.isStored() && !signing.UsesProofs(pub.keeper) {
			deps.Updater.PrepareOwnRelease(deps.Me.ID, r.torrents.Map)
		}
	}
}

// logSize returns a lower bound of the log's size after the commit, for the quota warning. The number of bytes is 0
// unless the log is only at the keeper, which then reports it.
func (pub *publication) logSize() (size quota.Room) {
	if signing.UsesProofs(pub.keeper) {
		size = quota.Room{Entries: int64(pub.keeper.Head.Size), Bytes: pub.keeper.LogBytes}
	}
	for _, r := range pub.releases {
		size.Entries = max(size.Entries, int64(r.Proved.Index)+1)
	}
	return size
}

// result returns what a successful publish reports: the image's digest, and the magnet link and log entry of each name.
// named holds the signed releases, in the order of pub.refs.
func (pub *publication) result(named []plannedRelease) api.Published {
	names := make([]api.PublishedName, len(named))
	for i, r := range named {
		names[i] = api.PublishedName{
			Ref:     pub.refs[i].String(),
			Magnet:  pub.link(r).String(),
			Entry:   r.Proved.Index,
			Existed: r.Existed,
		}
	}
	out := api.Published{
		Ref:      names[0].Ref,
		Digest:   named[0].release.Image.Digest.String(),
		Author:   string(pub.publisher.deps.Me.ID),
		Magnet:   names[0].Magnet,
		Size:     named[0].release.Size,
		Entry:    names[0].Entry,
		Existed:  names[0].Existed,
		Replaced: replacedBy(named),
	}
	if len(names) > 1 {
		out.Also = new(names[1:])
	}
	return out
}

// link returns the magnet link of r. It leads to the keeper, if there is one, because
// this machine may be gone soon.
func (pub *publication) link(r plannedRelease) metainfo.Magnet {
	deps := &pub.publisher.deps
	m := deps.Seeder.LinkTo(r.torrents.Infohash, deps.Me.ID, r.release.Repo+":"+r.release.Tag, r.release.Size)
	if pub.keeper == nil {
		return m
	}
	return deps.Seeder.LinkVia(m, pub.keeper.Address, pub.keeper.BitTorrent)
}
