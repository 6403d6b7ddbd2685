package mirror

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// PublicImage is a pulled image that its registry serves without a login.
type PublicImage struct {
	Repository string // the image's repository, as normalized HOST/REPO
	Name       string // the repository (HOST/REPO) as spelled in the pull
	Tag        string // the image's tag; "" if it is listed without one
	Root       image.Descriptor
	Checked    time.Time // when the registry last confirmed the tag
}

// PublicImages lists the cached public images of the repositories that satisfy wanted, newest first, with each tag
// once. It makes no network requests.
func (p *Puller) PublicImages(wanted func(repository string) bool) (all []PublicImage, err error) {
	err = p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		var name, repository string
		var tags map[digest.Digest][]PublicImage
		for key := range kv.Keys(tx, pulled.ImageKey, "") {
			if of, _, _ := strings.Cut(key, "@"); of != name {
				name, repository, tags = of, "", nil
				if ref, err := upstream.ParseRef(name); err == nil && wanted(ref.Repository()) {
					repository = ref.Repository()
					tags = p.publicTags(tx, ref)
				}
			}
			if repository == "" {
				continue
			}
			b, err := tx.Get(pulled.ImageKey + key)
			if err != nil {
				return err
			}
			a, err := pulled.DecodeTagRecord(b)
			if err != nil || !p.gate.Allows(context.Background(), access.As(access.Guest), repository, a.Root.Digest) {
				continue
			}
			ref, _ := upstream.ParseRef(name)
			isOpen := p.deps.Client.IsOpenIn(ref, a.Root.Digest) || tags[a.Root.Digest] != nil
			if !isOpen || p.deps.Client.IsOnlyFromMirror(ref, a.Root.Digest) {
				continue // a private repository may have a copy of a public image
			}
			for _, img := range append(tags[a.Root.Digest], PublicImage{}) {
				img.Repository, img.Name, img.Root = repository, name, a.Root
				all = append(all, img)
			}
		}
		return tx.Err()
	})
	all = slices.DeleteFunc(all, func(img PublicImage) bool {
		ref, _ := upstream.ParseRef(img.Name) // parsed above
		return !p.isInRepository(context.Background(), access.WithDigest(ref, img.Root.Digest))
	})
	slices.SortFunc(all, func(a, b PublicImage) int {
		return cmp.Or(b.Checked.Compare(a.Checked), cmp.Compare(a.Repository, b.Repository), cmp.Compare(a.Tag, b.Tag))
	})
	return slices.CompactFunc(all, func(a, b PublicImage) bool { return a.Tag != "" && a.Tag == b.Tag && a.Repository == b.Repository }), err
}

func (p *Puller) publicTags(tx kv.Txn, ref upstream.Ref) map[digest.Digest][]PublicImage {
	tags := map[digest.Digest][]PublicImage{}
	for tag, b := range tx.Each(pulled.TagKey+ref.Repository()+":", "") {
		if a, err := pulled.DecodeTagRecord(b); err == nil && p.deps.Tags.IsOpen(ref, a) {
			tags[a.Root.Digest] = append(tags[a.Root.Digest], PublicImage{Tag: tag, Checked: a.Checked})
		}
	}
	return tags
}
