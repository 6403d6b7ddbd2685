package retention

import (
	"cmp"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// pinNamesKey is the database key prefix for the names under which the user pinned an image of another registry. They
// have their own record because earlier releases reject unknown fields.
const pinNamesKey = "pinnames/"

// pinNames are the canonical names of a pinned image of another registry, oldest first.
type pinNames []string

// canonicalName returns the same HOST/REPO:TAG or HOST/REPO@DIGEST for every spelling of ref.
func canonicalName(ref upstream.Ref) string {
	if ref.Digest != "" {
		return ref.Repository() + "@" + ref.Digest.String()
	}
	return ref.Repository() + ":" + cmp.Or(ref.Tag, image.DefaultTag)
}

// with returns a copy of n that also has the given names. It skips those that name no registry.
func (n pinNames) with(names ...string) pinNames {
	n = slices.Clone(n)
	for _, name := range names {
		if ref, err := upstream.ParseRef(name); err == nil && !slices.Contains(n, canonicalName(ref)) {
			n = append(n, canonicalName(ref))
		}
	}
	return n
}

func (n pinNames) write(tx kv.Txn, root digest.Digest) error {
	if len(n) == 0 {
		return tx.Delete(pinNamesKey + root.String())
	}
	return tx.Set(pinNamesKey+root.String(), []byte(strings.Join(n, " ")))
}

// readPinNames returns the names of rec. Pins of earlier releases have at most the name in their record.
func readPinNames(tx kv.Txn, rec pinRecord) (names pinNames) {
	if b, err := tx.Get(pinNamesKey + rec.Digest.String()); err == nil {
		return names.with(strings.Fields(string(b))...)
	}
	if rec.Author == "" && rec.Follows == "" {
		return names.with(rec.Name)
	}
	return nil
}

// IsTagPinned reports whether the user pinned or follows the tag ref, in any spelling, or pinned the image d.
// It takes constant time.
func (s *PinState) IsTagPinned(ref upstream.Ref, d digest.Digest) bool {
	name, p := canonicalName(ref), &s.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	_, pinned := p.byRoot[d]
	_, followed := p.follows[name]
	return pinned || followed || p.named[name] > 0
}

// set adds or replaces a pin. The caller holds mu.
func (p *pinList) set(rec pinRecord) {
	p.remove(rec.Digest)
	p.byRoot[rec.Digest] = rec
	for _, name := range rec.names {
		p.named[name]++
	}
}

// remove forgets the pin of root, if there is one. The caller holds mu.
func (p *pinList) remove(root digest.Digest) {
	for _, name := range p.byRoot[root].names {
		if p.named[name]--; p.named[name] == 0 {
			delete(p.named, name)
		}
	}
	delete(p.byRoot, root)
}
