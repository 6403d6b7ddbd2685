package lazypull

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/identity"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// mountPlan holds the layers of an image that a client is pulling.
type mountPlan struct {
	fetch.Previewed        // the release; zero for an image of another registry
	name            string // AUTHOR-ID/REPO or HOST/REPO
	requestedAs     string // the name in the client's request
	ref             string // the image's display name
	manifest        digest.Digest
	layers          []*layer         // base layer first
	lease           *blobs.Lease     // held while the layers are being mounted
	request         api.ChainRequest // of the snapshotter; zero for podman
	omitted         error            // why some layers are not mounted

	isAttestation bool
	architecture  string
	client        Client
	who           access.Requester
	requested     time.Time
	// Whose word is enough for the content of a layer, until its digest can be verified.
	trustsAuthor, trustsSite bool
}

func (p *mountPlan) isUpstream() bool { return p.Release == nil }

// mayUse reports whether the image may use the mounted layer l before that is verified.
func (p *mountPlan) mayUse(l *layer) bool {
	if l.isUpstream() {
		return p.trustsSite
	}
	return p.trustsAuthor && l.Author == p.Author
}

// clone returns a copy of p whose layers may be changed.
func (p mountPlan) clone() *mountPlan {
	p.layers = slices.Clone(p.layers)
	for i, l := range p.layers {
		p.layers[i] = new(*l)
	}
	return &p
}

// planFor reads an image's manifest and config. It returns false if they describe no runnable image.
func (s *Starter) planFor(ctx context.Context, who access.Requester, name string, manifest image.Descriptor) (*mountPlan, bool) {
	p := &mountPlan{
		name:        name,
		requestedAs: name,
		ref:         name,
		manifest:    manifest.Digest,
		client:      clientFrom(ctx),
		who:         who,
		requested:   time.Now(),
	}
	origin := layer{Manifest: manifest.Digest, Repo: name, Image: name}
	if s.deps.IsThirdParty(name) {
		p.trustsSite = s.cfg.Site && !s.hasRule(name)
	} else if s.findRelease(ctx, p) {
		origin.Infohash, origin.Author, origin.Repo, origin.Image = p.Release.Infohash, p.Author, p.Release.Repo, p.ref
	} else {
		return nil, false
	}
	blobs, diffIDs := s.readLayers(ctx, p, manifest)
	parent, chains := "", identity.ChainIDs(slices.Clone(diffIDs))
	for i, blob := range blobs {
		l := origin
		l.Digest, l.Size, l.diffID = blob.Digest.String(), blob.Size, diffIDs[i]
		if p.client == Containerd {
			l.Chain = chains[i].String()
		} else {
			l.Parent, l.OldPodman = parent, p.client == OldPodman
		}
		l.ID = MountIDFor(l.Mount, l.diffID)
		p.layers, parent = append(p.layers, &l), l.ID
	}
	return p, len(p.layers) > 0
}

func (s *Starter) hasRule(name string) bool {
	_, ok := s.deps.Approver.CheckPull(access.As(access.Local), name)
	return ok
}

// findRelease adds the image's release to p, and reports whether there is one.
func (s *Starter) findRelease(ctx context.Context, p *mountPlan) (ok bool) {
	t, err := s.deps.Catalog.ParseTarget(p.name + "@" + p.manifest.String())
	if err != nil {
		return false
	}
	p.name = authorlog.RepoName(t)
	if p.Previewed, ok = s.deps.Previewed(ctx, p.name, p.manifest); ok {
		p.ref = s.deps.Catalog.RefOf(p.Author, p.Release.Repo, p.Release.Tag)
		p.trustsAuthor = s.checkAuthorSuffices(p) == nil
	}
	return ok
}

// readLayers returns an image's layers and the digests of their tars, or nothing if it is not a valid image.
func (s *Starter) readLayers(ctx context.Context, p *mountPlan, manifest image.Descriptor) ([]image.Descriptor, []digest.Digest) {
	doc, err := s.readManifest(ctx, manifest)
	if err != nil || doc.Config == nil {
		return nil, nil
	}
	var config struct {
		Architecture string `json:"architecture"`
		OS           string `json:"os"`
		RootFS       struct {
			DiffIDs []digest.Digest `json:"diff_ids"`
		} `json:"rootfs"`
	}
	b, err := s.readConfig(ctx, p, *doc.Config)
	if err != nil || json.Unmarshal(b, &config) != nil || len(config.RootFS.DiffIDs) != len(doc.Layers) {
		return nil, nil
	}
	p.isAttestation, p.architecture = config.OS == "unknown", config.Architecture
	if slices.ContainsFunc(config.RootFS.DiffIDs, func(d digest.Digest) bool { return image.CheckDigest(d) != nil }) {
		return nil, nil
	}
	return doc.Layers, config.RootFS.DiffIDs
}

func (s *Starter) readManifest(ctx context.Context, d image.Descriptor) (*image.Document, error) {
	b, err := s.deps.Content.ReadDocument(ctx, d)
	if err != nil {
		return nil, err
	}
	return image.Parse(d.MediaType, b)
}

func (s *Starter) readConfig(ctx context.Context, p *mountPlan, d image.Descriptor) ([]byte, error) {
	if b, err := s.deps.Content.ReadDocument(ctx, d); err == nil || !p.isUpstream() {
		return b, err
	}
	defer s.deps.ReadPriority.BeginRead()() // a container may soon wait for it
	c, err := s.deps.Pulls.Open(ctx, pull.Blob{Name: p.name, Digest: d.Digest}, pull.Options{Requester: p.who})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return io.ReadAll(io.LimitReader(c, image.MaxManifest))
}
