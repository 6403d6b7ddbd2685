package signing

import (
	"context"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Sources are the places to look up images that have no release in any log.
type Sources struct {
	Registries Registries
	Local      LocalRegistry // looks up images pushed to this node; nil if the node accepts no pushes
	// CheckOwner, if set, refuses a registry's image that the owner of its name has revoked.
	CheckOwner func(context.Context, upstream.Ref, digest.Digest) error
}

// Registries looks up images in upstream registries.
type Registries interface {
	// DigestToSign asks the registry to resolve ref's tag, or checks that ref's repository has its digest.
	DigestToSign(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	// NamesOf are the names, HOST/REPO, by which an image was pulled.
	NamesOf(d digest.Digest) ([]string, error)
}

// LocalRegistry looks up images that were pushed to this node, by names such as "me/app" and "team/app".
type LocalRegistry interface {
	// DigestOf returns the digest that name:tag points to, or "".
	DigestOf(name, tag string) (digest.Digest, error)
	// NamesOf are the names to which an image was pushed.
	NamesOf(d digest.Digest) ([]string, error)
}

// signTarget identifies an image to sign: a digest in one repository.
type signTarget struct {
	root      string // first component of the repository's name: an author ID or a registry host
	name      string
	digest    digest.Digest
	publisher ledger.AuthorID // the author who released the image; "" if it has no release
}

func (i signTarget) repository() string { return i.root + "/" + i.name }
func (i signTarget) String() string     { return i.repository() + "@" + i.digest.String() }

func releasedImage(rec index.Record) signTarget {
	return signTarget{string(rec.Author), rec.Repo, rec.Digest, rec.Author}
}

// imageFinder finds images that are to be signed.
type imageFinder struct {
	*Signer
	sources Sources
}

// find resolves an image reference typed by the user. As in docker, a single word is a Docker Hub image. With this
// node's registry as prefix, it is a locally pushed image.
func (i imageFinder) find(ctx context.Context, text string) (signTarget, error) {
	if d, ok := image.MeantDigest(text); ok {
		return i.findByDigest(ctx, d)
	}
	if metainfo.IsMagnet(text) {
		rec, err := i.knownImage(ctx, text)
		return releasedImage(rec), err
	}
	name := i.deps.Catalog.Normalize(text)
	first, rest, several := strings.Cut(name, "/")
	owner := authorlog.OwnerNone
	if several {
		var err error
		if owner, err = i.deps.Catalog.OwnerOf(first); err != nil {
			return signTarget{}, err
		}
	}
	switch here := name != image.Meant(text); {
	case owner == authorlog.OwnerAuthor:
		rec, err := i.knownImage(ctx, text)
		return releasedImage(rec), err
	case owner == authorlog.OwnerMe:
		return i.findOwn(ctx, authorlog.SelfAuthor+"/", rest)
	case here:
		return i.findOwn(ctx, "", name)
	case !several:
		return i.upstreamImage(ctx, "docker.io/"+name)
	case upstream.IsHost(first):
		return i.upstreamImage(ctx, name)
	}
	img, err := i.findOwn(ctx, "", name)
	if api.IsNotFound(err) {
		err = fmt.Errorf("%w: %s, and nothing was pushed here as %s; for Docker Hub's image, write docker.io/%s", api.ErrNoAlias, first, name, name)
	}
	return img, err
}

// upstreamImage resolves name in its upstream registry. A reference with a digest succeeds only if its repository is
// known to have that image.
func (i imageFinder) upstreamImage(ctx context.Context, name string) (signTarget, error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return signTarget{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	d, err := i.sources.Registries.DigestToSign(ctx, ref)
	if err != nil {
		return signTarget{}, fmt.Errorf("asking for %s: %w", ref, err)
	}
	if i.sources.CheckOwner != nil {
		if err := i.sources.CheckOwner(ctx, ref, d); err != nil {
			return signTarget{}, err
		}
	}
	root, repo, _ := strings.Cut(ref.Repository(), "/")
	return signTarget{root: root, name: repo, digest: d}, nil
}

// findOwn resolves name, a reference without an author, among this author's releases and the images pushed to the
// local registry. shelf is the prefix of the repository's name in that registry. A pushed image is returned under the
// name that it will have once published. It is an error if the release and the pushed image differ.
func (i imageFinder) findOwn(ctx context.Context, shelf, name string) (signTarget, error) {
	ref, err := image.ParseRef(authorlog.SelfAuthor + "/" + name)
	if err != nil {
		return signTarget{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	rec, err := i.knownImage(ctx, ref.String())
	if err != nil && !api.IsNotFound(err) {
		return signTarget{}, err
	}
	released := err == nil
	there, perr := pushedDigest(i.sources.Local, shelf+ref.Repo, ref)
	switch {
	case perr != nil:
		return signTarget{}, perr
	case released && (there == "" || there == rec.Digest):
		return releasedImage(rec), nil
	case released:
		return signTarget{}, fmt.Errorf(
			"%w: %s was released as %s, but %s was pushed here; name the one that you mean: me/%s@DIGEST",
			api.ErrBadRequest, ref, rec.Digest, there, ref.Repo)
	case there == "":
		return signTarget{}, err
	}
	return signTarget{root: string(i.deps.Me.ID), name: ref.Repo, digest: there}, nil
}

// pushedDigest returns the digest of the image pushed to s that has ref's tag or digest, or "". name is the name of
// ref's repository in s.
func pushedDigest(s LocalRegistry, name string, ref image.Ref) (digest.Digest, error) {
	if s == nil {
		return "", nil
	}
	if ref.Digest == "" {
		return s.DigestOf(name, ref.Tag)
	}
	names, err := s.NamesOf(ref.Digest)
	for _, n := range names {
		if strings.TrimPrefix(n, authorlog.SelfAuthor+"/") == ref.Repo { // with or without the "me/" prefix
			return ref.Digest, err
		}
	}
	return "", err
}

// findByDigest returns the repository that contains image d. An unreleased image must be in exactly one.
func (i imageFinder) findByDigest(ctx context.Context, d digest.Digest) (signTarget, error) {
	rec, err := i.knownImage(ctx, d.String())
	if err == nil || !api.IsNotFound(err) {
		return releasedImage(rec), err
	}
	pulled, perr := i.sources.Registries.NamesOf(d)
	if perr != nil {
		return signTarget{}, perr
	}
	var all []signTarget
	for _, name := range pulled {
		img, err := i.upstreamImage(ctx, name+"@"+d.String())
		if api.IsNotFound(err) {
			continue // a pull under a name does not show that the repository has the image
		}
		if err != nil {
			return signTarget{}, err
		}
		all = append(all, img)
	}
	if i.sources.Local != nil {
		names, err := i.sources.Local.NamesOf(d)
		if err != nil {
			return signTarget{}, err
		}
		for _, name := range names {
			all = append(all, signTarget{root: string(i.deps.Me.ID), name: strings.TrimPrefix(name, authorlog.SelfAuthor+"/"), digest: d})
		}
	}
	switch len(all) {
	case 0:
		return signTarget{}, fmt.Errorf("%w: this node does not know in which repository %s is; name it, as in quay.io/org/app@%s", api.ErrNotFound, d, d)
	case 1:
		return all[0], nil
	}
	return signTarget{}, fmt.Errorf("%w: %s is in several repositories, but a signature covers one: name %s or %s", api.ErrBadRequest, d, all[0], all[1])
}

// knownImage resolves a name, magnet link or digest to a release in the local ledger.
func (signer *Signer) knownImage(ctx context.Context, text string) (index.Record, error) {
	if d, ok := image.MeantDigest(text); ok {
		records, err := signer.deps.Catalog.LocalRecords(ctx, authorlog.Target{Ref: image.Ref{Digest: d}})
		if err != nil {
			return index.Record{}, err
		}
		if len(records) == 0 {
			return index.Record{}, fmt.Errorf("%w: no author known to this node has released %s", api.ErrNotFound, text)
		}
		return records[0], nil
	}
	signer.deps.Syncer.RequireImage(ctx, text)
	t, err := signer.deps.Catalog.MovedTarget(text)
	if err != nil {
		return index.Record{}, err
	}
	records, err := signer.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return index.Record{}, err
	}
	if len(records) == 0 {
		return index.Record{}, signer.deps.Catalog.NotFoundError(t)
	}
	return records[0], nil
}
