package registryplan

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// imagesPerList is the number of images after which a list ends. It keeps a list with the largest documents below the
// limit of a response.
const imagesPerList = 32

// A remainder is the part of a list that has not been returned yet.
type remainder struct {
	next     string // see [api.MissingUploads.Next]
	needs    []*need
	former   string // the keeper from which the author moves, or ""
	atFormer tagSet
}

// A source is a former keeper that has a blob.
type source struct {
	namespace string
	size      int64
}

// MissingUploads lists the images of valid releases and documents that the command should push.
func (p *Planner) MissingUploads(ctx context.Context, req api.MissingUploadsRequest) (api.MissingUploads, error) {
	if !slices.Contains([]string{"", api.OnlyNew, api.OnlyLog}, req.Only) {
		return api.MissingUploads{}, fmt.Errorf("%w: only is %.20q; want new or log", api.ErrBadRequest, req.Only)
	}
	p.reading.Lock()
	defer p.reading.Unlock()
	list := api.MissingUploads{Images: []api.KeptImage{}, Shared: !p.deps.State.IsSoleSigner()}
	if req.Next == "" || req.Next != p.rest.next {
		if err := p.plan(ctx, req, &list); err != nil {
			return api.MissingUploads{}, err
		}
	}
	for len(p.rest.needs) > 0 && len(list.Images) < imagesPerList {
		if err := p.add(ctx, &list, p.rest.needs[0]); err != nil {
			return api.MissingUploads{}, err
		}
		p.rest.needs = p.rest.needs[1:]
	}
	p.rest.next = ""
	if len(p.rest.needs) > 0 {
		p.rest.next = rand.Text()
	}
	list.More, list.Next = p.rest.next != "", p.rest.next
	list.Current = list.Current && len(list.Images) == 0
	return list, nil
}

// plan reads the registry, begins list, and puts the rest of what req asks for into p.rest.
func (p *Planner) plan(ctx context.Context, req api.MissingUploadsRequest, list *api.MissingUploads) error {
	p.rest = remainder{former: req.Former}
	var former state
	var err error
	if req.Former != "" {
		if former, err = p.read(ctx, req.Former); err != nil {
			return err
		}
		if p.rest.atFormer, err = p.tags(ctx, former); err != nil {
			return err
		}
	}
	theirs, err := p.read(ctx, req.Namespace)
	if err != nil {
		return err
	}
	ours, _, err := p.current(ctx, req.Namespace)
	if err != nil {
		return err
	}
	list.Uploaded, list.Current = ours.Size, ours.equals(theirs)
	if req.Only != api.OnlyLog {
		proof, err := p.lostProof(ctx, req.Namespace)
		if err != nil {
			return err
		}
		list.Images = append(list.Images, proof...)
	}
	if p.deps.Validator.IsFrozen(p.deps.Me.ID) { // its releases wait for the recovery
		return nil
	}
	firstNew := theirs.Size
	switch isDeleted := theirs.Size == 0 && req.Namespace == p.deps.Keeper(); {
	case req.Only == api.OnlyLog, isDeleted:
		firstNew = ours.Size
	case req.Former != "":
		firstNew = former.Size
	}
	p.rest.needs, err = p.wanted(ctx, req, theirs, firstNew, ours.Size)
	return err
}

// wanted returns what to upload of a log with size entries: the range of req, all that the former keeper has, and the
// entries from firstNew on. Without req.Only it adds the earlier ones, except for images with a revoked name, which the
// author may have deleted for good.
func (p *Planner) wanted(
	ctx context.Context, req api.MissingUploadsRequest, theirs state, firstNew, size uint64,
) ([]*need, error) {
	isInRange := func(e *ledger.Entry) bool { return req.From <= e.Index && e.Index < req.To }
	restores := req.Only == ""
	if firstNew == size && req.Former == "" && !restores {
		return p.compare(req.From, min(req.To, size), nil, isInRange)
	}
	listed, err := p.tags(ctx, theirs)
	if err != nil { // pushing what the registry has only costs requests
		p.log.Debug("cannot list the tags of your keeper", "err", err)
	}
	needs, err := p.compare(0, size, listed, isInRange)
	return slices.DeleteFunc(needs, func(n *need) bool {
		isDue := n.isRequired || n.entry.Index >= firstNew || (restores && !n.hasRevokedName)
		return !isDue && !p.rest.atFormer.hasAll(n.tags)
	}), err
}

// lostProof returns the proof of the author's claim if her keeper has lost it, because readers would then stop polling.
func (p *Planner) lostProof(ctx context.Context, namespace string) ([]api.KeptImage, error) {
	if namespace != p.deps.Keeper() {
		return nil, nil
	}
	proof := nameproof.NewImage(p.deps.Me.ID)
	switch d, err := p.deps.Client.ProofDigest(ctx, namespace, proof.Digest()); {
	case err != nil, d == proof.Digest():
		return nil, err
	case d != "":
		return nil, fmt.Errorf("%w: %s is the proof of another author", api.ErrUnproven, nameproof.Location(namespace))
	}
	blobs := []api.KeptBlob{registrykeeper.BlobOf(proof.Layer), registrykeeper.BlobOf(proof.Config)}
	return []api.KeptImage{{Tag: nameproof.Tag, Manifest: proof.Manifest, Blobs: blobs}}, nil
}

// add adds the images of n to list, from this node's files or else from the former keeper.
func (p *Planner) add(ctx context.Context, list *api.MissingUploads, n *need) (err error) {
	r, isAtFormer := n.entry.Release, p.rest.atFormer.hasAll(n.tags)
	if r == nil {
		document := p.deps.Documents.Served(ctx, n.entry)
		if want, _ := documents.AttachedBy(n.entry); document == nil && isAtFormer {
			document, err = p.deps.Client.Document(ctx, p.rest.former, want.Digest, want.Size)
		}
		if document != nil {
			p.offeredTags.Set(n.tags[0], struct{}{})
			list.Images = append(list.Images, registrykeeper.DocumentImage(document))
		}
		return err
	}
	m, isServed := p.servedMap(ctx, r)
	from := ""
	if !isServed {
		if !isAtFormer || p.isBlocked(r) {
			list.Absent = append(list.Absent, n.name())
			return nil
		}
		from = p.rest.former
		if m, err = p.readMap(ctx, from, r); err != nil {
			return fmt.Errorf("reading %s at %s: %w", n.name(), from, err)
		}
	}
	for _, b := range m.Blobs {
		p.offeredBlobs.Set(b.Digest, source{from, b.Size})
	}
	p.offeredTags.Set(n.tags[0], struct{}{})
	list.Images = append(list.Images, releaseImages(m, n.name())...)
	return nil
}

// readMap downloads the torrent map of r from namespace, as a reader does first.
func (p *Planner) readMap(ctx context.Context, namespace string, r *ledger.Release) (image.TorrentMap, error) {
	b, err := p.deps.Client.Document(ctx, namespace, r.Torrents.Digest, r.Torrents.Size)
	if err != nil {
		return image.TorrentMap{}, err
	}
	return image.ParseTorrentMap(b)
}

// releaseImages returns the images that keep the release with the torrent map m. name may be "".
func releaseImages(m image.TorrentMap, name string) []api.KeptImage {
	blobs := []api.KeptBlob{registrykeeper.BlobOf(m.Encode())}
	for _, b := range m.Blobs {
		blobs = append(blobs, api.KeptBlob{Digest: b.Digest, Size: b.Size})
	}
	images := registrykeeper.ReleaseImages(m.Image.Digest, blobs)
	for i := range images {
		images[i].Release = name
	}
	return images
}

// OpenBlob opens a file of an image that is staged or was listed. While the author's log names a registry, it also opens
// those of other valid releases.
func (p *Planner) OpenBlob(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
	from, wasOffered := p.offeredBlobs.Get(d)
	switch {
	case p.deps.Stages.has(d):
		isStaged := func(context.Context, digest.Digest) bool { return true }
		return p.deps.Gates.GateTo(isStaged).Open(ctx, access.As(access.Guest), "", d)
	case from.namespace != "":
		return p.deps.Client.OpenBlob(ctx, from.namespace, d, 0, from.size)
	case wasOffered, p.deps.Keeper() != "" && !p.deps.Catalog.IsPrivate():
		return p.deps.Gates.OpenBlob(d)
	}
	return nil, fmt.Errorf("%w: %s", api.ErrNotFound, d)
}
