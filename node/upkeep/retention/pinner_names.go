package retention

import (
	"cmp"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// pinNamesKey is the database key prefix for the names under which the user pinned an image.
const pinNamesKey = "pinnames/"

// A pinName is one reason why an image is pinned. A pin ends with its last name.
type pinName struct {
	// text is HOST/REPO or AUTHOR-ID/REPO, with :TAG or @DIGEST. An image that has no repository is named by its digest.
	// An imported one may have both; see splitLabel.
	text string
	// isFollowed is set if text is the key of a followRecord that points to the image. Such a name moves on to the next
	// image. It is saved as part of that record.
	isFollowed bool
}

// pinNames are the names of a pin, oldest first.
type pinNames []pinName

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

// releaseName returns AUTHOR-ID/REPO@DIGEST, or AUTHOR-ID/REPO:TAG if ref has no digest.
func releaseName(author ledger.AuthorID, ref image.Ref) string {
	ref.Author = string(author)
	if ref.Digest != "" {
		ref.Tag = ""
	}
	return ref.String()
}

// parseReleaseName parses the text of a pinName, if it names an author's repository.
func parseReleaseName(text string) (ref image.Ref, ok bool) {
	ref, err := image.ParseRef(text)
	return ref, err == nil && !isThirdPartyKey(text)
}

func isReleaseName(text string) bool {
	_, ok := parseReleaseName(text)
	return ok
}

// isTagName reports whether the text of a pinName has a tag rather than a digest.
func isTagName(text string) bool { return strings.Contains(text, "/") && !strings.Contains(text, "@") }

// with returns a copy of n that also has the given names.
func (n pinNames) with(names ...pinName) pinNames {
	n = slices.Clone(n)
	for _, name := range names {
		if !slices.Contains(n, name) {
			n = append(n, name)
		}
	}
	return n
}

// without returns a copy of n that lacks the given names.
func (n pinNames) without(names ...pinName) pinNames {
	return slices.DeleteFunc(slices.Clone(n), func(name pinName) bool { return slices.Contains(names, name) })
}

// explicit returns the names that the user pinned or imported, as opposed to followed.
func (n pinNames) explicit() pinNames {
	return slices.DeleteFunc(slices.Clone(n), func(name pinName) bool { return name.isFollowed })
}

// foremost returns the explicit names, or the followed ones if there are no others.
func (n pinNames) foremost() pinNames {
	if explicit := n.explicit(); len(explicit) > 0 {
		return explicit
	}
	return n
}

func (n pinNames) texts() (texts []string) {
	for _, name := range n {
		texts = append(texts, name.text)
	}
	return texts
}

func (n pinNames) write(tx kv.Txn, root digest.Digest) error {
	texts := n.explicit().texts()
	if len(texts) == 0 {
		return tx.Delete(pinNamesKey + root.String())
	}
	return tx.Set(pinNamesKey+root.String(), []byte(strings.Join(texts, " ")))
}

// readPinNames returns the names of rec. followers are the followed names that point to its image.
func readPinNames(tx kv.Txn, rec pinRecord, followers pinNames) (names pinNames) {
	if b, err := tx.Get(pinNamesKey + rec.Digest.String()); err == nil {
		for text := range strings.FieldsSeq(string(b)) {
			names = names.with(pinName{text: text})
		}
	}
	if rec.Follows != "" {
		return names.with(pinName{text: rec.Follows, isFollowed: true}).with(followers...)
	}
	// Earlier versions of dockchain saved no names, or only those of other registries. The record itself has one more.
	lacksRelease := rec.Author != "" && !slices.ContainsFunc(names.texts(), isReleaseName)
	isFromFollow := slices.ContainsFunc(followers.texts(), isReleaseName)
	if len(names) == 0 || (lacksRelease && !isFromFollow) {
		names = names.with(rec.shownName())
	}
	return names.with(followers...)
}

// shownName returns the name under which p is listed and fetched.
func (p pinRecord) shownName() pinName {
	if ref, err := upstream.ParseRef(p.Name); err == nil && p.Author == "" {
		return pinName{text: canonicalName(ref)}
	}
	if text := string(p.Author) + "/" + p.Name; isReleaseName(text) {
		return pinName{text: text}
	}
	return pinName{text: p.Digest.String()}
}

// nameAs makes ref, a name in another registry, the only name of p.
func (p *pinRecord) nameAs(ref upstream.Ref) {
	p.Name = canonicalName(ref)
	p.names = pinNames{{text: p.Name}}
}

// nameAsRelease makes t, which the user pinned, the only name of p. A magnet link stands for the name of its release.
func (p *pinRecord) nameAsRelease(t authorlog.Target) {
	if t.Magnet != nil || p.Author == "" {
		p.names = pinNames{p.shownName()}
		return
	}
	if t.Ref.Tag != "" {
		p.Name = t.Ref.Repo + ":" + t.Ref.Tag
	}
	p.names = pinNames{{text: releaseName(p.Author, t.Ref)}}
}

// showRemainingName makes p show one of its foremost names. releases are those of its image.
func (p *pinRecord) showRemainingName(releases []authorlog.Release) {
	texts := p.names.foremost().texts()
	if slices.Contains(texts, p.shownName().text) {
		return
	}
	for _, text := range texts {
		if text == p.Digest.String() {
			p.Author, p.Infohash, p.Name = "", "", ""
			return
		}
		if _, err := upstream.ParseRef(text); err == nil {
			if p.Author != "" {
				p.Author, p.Infohash = "", ""
			}
			p.Name = text
			return
		}
		beforeDigest, _, _ := strings.Cut(text, "@")
		for _, r := range releases {
			if name := string(r.Author) + "/" + r.Repo; name == beforeDigest || name+":"+r.Tag == beforeDigest {
				p.Author, p.Infohash, p.Name = r.Author, r.Infohash, r.Repo+":"+r.Tag
				return
			}
		}
	}
}

// displayNames returns the explicit names of rec as the user would type them.
func (pn *Pinner) displayNames(rec pinRecord) []string {
	texts := rec.names.explicit().texts()
	for i, text := range texts {
		if ref, ok := parseReleaseName(text); ok {
			ref.Author = pn.deps.Catalog.NameOf(ledger.AuthorID(ref.Author))
			texts[i] = ref.String()
		}
	}
	return texts
}

// IsTagPinned reports whether the user pinned or follows the tag ref, in any spelling, or pinned the image d.
// It takes constant time.
func (s *PinState) IsTagPinned(ref upstream.Ref, d digest.Digest) bool {
	name, p := canonicalName(ref), &s.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	_, pinned := p.byRoot[d]
	_, followed := p.follows[name]
	return pinned || followed || p.named[pinName{text: name}] > 0
}

// ReleasesPinnedAs returns the images that are pinned, followed or listed as tag, which is AUTHOR-ID/REPO:TAG.
func (s *PinState) ReleasesPinnedAs(tag string) (all []digest.Digest) {
	p := &s.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	for root, rec := range p.byRoot {
		isNamed := slices.ContainsFunc(rec.names, func(name pinName) bool { return name.text == tag })
		if isNamed || string(rec.Author)+"/"+rec.Name == tag {
			all = append(all, root)
		}
	}
	return all
}

// Names returns one entry for each tag, and each name in another registry, under which an image is pinned, with the
// image's digest and the time of the pin. The entries have the same form as the records of recently pulled names, so
// that callers can combine the two.
func (s *PinState) Names() (all []transfers.RecentImage) {
	for _, rec := range s.Pins.List() {
		for _, name := range rec.names.explicit().with(rec.shownName()).texts() {
			if _, err := upstream.ParseRef(name); err == nil || isTagName(name) {
				use := transfers.Use{State: transfers.NamePinned}
				all = append(all, transfers.RecentImage{Name: name, Digest: rec.Digest, At: rec.Added, Use: use})
			}
		}
	}
	return all
}
