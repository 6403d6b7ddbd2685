package retention

import (
	"cmp"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// pinNamesKey is the database key prefix for the names under which the user pinned an image of another registry. They
// are not part of pinRecord, because earlier versions of dockchain reject unknown fields there.
const pinNamesKey = "pinnames/"

// pinNames are the canonical names of a pinned image of another registry, oldest first.
type pinNames []string

// canonicalName returns the same HOST/REPO:TAG or HOST/REPO@DIGEST for every spelling of ref.
func canonicalName(ref upstream.Ref) string {
	repo := ref.Repository()
	if host, _, _ := strings.Cut(repo, "/"); !upstream.IsHost(host) {
		repo = ref.Name() // keep the port: without it, registry:443 would look like an author's name
	}
	if ref.Digest != "" {
		return repo + "@" + ref.Digest.String()
	}
	return repo + ":" + cmp.Or(ref.Tag, image.DefaultTag)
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

// readPinNames returns the names under which rec was pinned. Earlier versions of dockchain saved no pinNames, so their
// pins have at most the one name in rec itself.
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

// addName records that the user pinned p as ref.
func (p *pinRecord) addName(ref upstream.Ref) {
	p.Name, p.names = canonicalName(ref), p.names.with(ref.String())
}

// tags returns the names that are not digests.
func (n pinNames) tags() pinNames {
	return slices.DeleteFunc(slices.Clone(n), func(name string) bool { return strings.Contains(name, "@") })
}

// unpinAs removes the pin rec, which matches target. If target is a tag of another registry, the image stays pinned
// for its other names and for a followed tag that points to it.
func (pn *Pinner) unpinAs(rec pinRecord, target string) error {
	tag := pinNames{}.with(pn.NormalizeName(target)).tags()
	if len(tag) == 0 || !slices.Contains(rec.names, tag[0]) {
		return pn.dropPin(rec.Digest)
	}
	rest := slices.DeleteFunc(slices.Clone(rec.names), func(name string) bool { return name == tag[0] })
	if len(rest) > 0 {
		return pn.updatePin(rec.Digest, func(p *pinRecord) {
			if p.names = rest; p.Author == "" {
				p.Name = rest[0]
			}
		})
	}
	for key, f := range pn.deps.PinState.Pins.allFollowed() {
		if f.Digest == rec.Digest && isThirdPartyKey(key) {
			return pn.updatePin(rec.Digest, func(p *pinRecord) { p.names, p.Name, p.Follows = nil, key, key })
		}
	}
	return pn.dropPin(rec.Digest)
}

// Names returns one entry for each name under which an image is pinned, with the image's digest and the time of the
// pin. The entries have the same form as the records of recently pulled names, so that callers can combine the two.
func (s *PinState) Names() (all []transfers.RecentImage) {
	for _, rec := range s.Pins.List() {
		names := rec.names
		if rec.Author == "" {
			names = names.with(rec.Name)
		} else if len(names) == 0 && rec.Name != "" {
			names = pinNames{string(rec.Author) + "/" + rec.Name}
		}
		for _, name := range names {
			use := transfers.Use{State: transfers.NamePinned}
			all = append(all, transfers.RecentImage{Name: name, Digest: rec.Digest, At: rec.Added, Use: use})
		}
	}
	return all
}
