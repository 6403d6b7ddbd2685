package authorlog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// maxUntrustedSharers limits how many untrusted authors are listed as sharing one image.
	maxUntrustedSharers = 100
	// maxShareLookback limits how many of an author's log entries that share one upstream image are searched for one
	// that is not revoked.
	maxShareLookback = 4
)

// Sharer is an author who shares an upstream image, with the author's latest share entry. A share states which digest
// a tag pointed to. It does not endorse the image.
type Sharer struct {
	Author  ledger.AuthorID
	Called  string // the author's display name
	Trusted bool   // the author is this node's, has an alias, or belongs to a trusted person
	Entry   uint64 // index of the share entry in the author's log
	// Share has the tag's digest (Root), the seeded image (Image), and when the author first stated this (Created).
	// The entry is not repeated while the tag is unchanged.
	*ledger.Share
}

// Shares looks up in the local logs which upstream images authors share.
type Shares struct{ *Catalog }

// Of returns the authors who share an image, each with their latest valid share entry:
//
//	Of("docker.io/library/postgres:17")  sharers of that tag (see ParseUpstreamRef for user input)
//	Of("sha256:…")                       sharers of that image, or of one platform of that index
//	Of(infohash)                         sharers of a magnet link's image
//
// All trusted sharers come first. Up to 100 untrusted ones follow, oldest share first, and more counts the rest. Of
// does not use the network, and an empty result is not an error.
func (shares Shares) Of(image string) (all []Sharer, more int, err error) {
	names, err := shares.NamedAuthors()
	if err != nil {
		return nil, 0, err
	}
	trusted := shares.trusted()
	for author := range trusted {
		places, err := shares.deps.Store.Shares(image, author, maxShareLookback)
		if err != nil {
			return nil, 0, err
		}
		own, _ := shares.sharers(places, image, names)
		all = append(all, own...)
	}
	for i := range all {
		all[i].Trusted = true
	}
	places, err := shares.deps.Store.Shares(image, "", maxShareLookback)
	if err != nil {
		return nil, 0, err
	}
	places = slices.DeleteFunc(places, func(at store.EntryAt) bool { return trusted[at.Author] })
	strangers, more := shares.sharers(places, image, names)
	for _, group := range [][]Sharer{all, strangers} {
		slices.SortFunc(group, func(a, b Sharer) int {
			return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Author, b.Author))
		})
	}
	return append(all, strangers...), more, nil
}

// trusted returns the set of trusted authors, including this node's own.
func (shares Shares) trusted() map[ledger.AuthorID]bool {
	shares.named.mu.Lock()
	defer shares.named.mu.Unlock()
	all := maps.Clone(shares.named.authors)
	if all == nil {
		all = map[ledger.AuthorID]bool{}
	}
	all[shares.deps.Me.ID] = true
	for author := range shares.Members().Names() {
		if shares.Members().IsMember(author) {
			all[author] = true
		}
	}
	for _, author := range shares.named.people {
		all[author] = true
	}
	return all
}

// sharers reads the log entries at places, and returns each author's first valid entry that shares image, for up to
// maxUntrustedSharers authors. more is the number of remaining authors. names maps authors to display names.
func (shares Shares) sharers(places []store.EntryAt, image string, names map[ledger.AuthorID]string) (all []Sharer, more int) {
	var heard ledger.AuthorID
	for _, at := range places {
		if at.Author == heard {
			continue
		}
		if len(all) == maxUntrustedSharers {
			heard = at.Author
			more++
			continue
		}
		e, err := shares.At(at, image)
		if err != nil {
			continue // revoked, or part of an abandoned history
		}
		heard = at.Author
		s := Sharer{Author: e.Author, Entry: e.Index, Share: e.Share}
		s.Called, _ = shares.NameIn(names, e.Author)
		all = append(all, s)
	}
	return all, more
}

// Torrents returns the infohashes under which image is shared in the repository HOST/REPO, those from trusted authors
// first. image is the digest of a manifest or of its index. limit caps the number of results.
func (shares Shares) Torrents(repo string, image digest.Digest, limit int) (all []string, err error) {
	var places []store.EntryAt
	for _, author := range append(slices.Sorted(maps.Keys(shares.trusted())), "") {
		more, err := shares.deps.Store.Shares(string(image), author, maxShareLookback)
		if err != nil {
			return nil, err
		}
		places = append(places, more...)
	}
	heard := 0
	for _, at := range places {
		e, err := shares.At(at, string(image))
		if err != nil || e.Share.Registry+"/"+e.Share.Repo != repo {
			continue // revoked, or shared in another repository
		}
		if !slices.Contains(all, e.Share.Infohash) {
			all = append(all, e.Share.Infohash)
		}
		if heard++; len(all) == limit || heard == maxUntrustedSharers {
			break
		}
	}
	return all, nil
}

// At returns the log entry at the given position, in which an author announces seeding an upstream image. It returns
// ErrNotFound if the entry is revoked or does not share image, which may have any form that Of accepts.
func (shares Shares) At(at store.EntryAt, image string) (*ledger.Entry, error) {
	e, _, err := shares.EntryAt(at)
	if err != nil {
		return nil, err
	}
	if e.Share == nil || !isSubject(e.Share, image) {
		return nil, fmt.Errorf("%w: entry %d of %s does not share %s", api.ErrNotFound, at.Index, at.Author, image)
	}
	s, err := shares.deps.Ledger.Standing(e)
	if err == nil && s.Revoked != "" {
		err = fmt.Errorf("%w: %s", api.ErrNotFound, s.Revoked)
	}
	return e, err
}

func isSubject(s *ledger.Share, image string) bool {
	return slices.Contains([]string{s.Name(), s.Infohash, string(s.Image.Digest), string(s.Root().Digest)}, image)
}

// ParseUpstreamRef parses user input as an upstream image name, with Docker's defaults: "postgres:17" is
// docker.io/library/postgres:17. ok is false for a magnet link, a bare digest, or a name of an author or of the local
// registry.
func (shares Shares) ParseUpstreamRef(text string) (ref upstream.Ref, ok bool, err error) {
	if _, is := image.BareDigest(text); is || metainfo.IsMagnet(text) {
		return ref, false, nil
	}
	name := shares.Catalog.Normalize(text)
	if name != image.Meant(text) {
		return ref, false, nil // it was named with this node's registry
	}
	first, _, several := strings.Cut(name, "/")
	if several {
		owner, err := shares.OwnerOf(first)
		if err != nil || owner != OwnerNone {
			return ref, false, err
		}
	}
	if !several || !upstream.IsHost(first) {
		name = "docker.io/" + name
	}
	ref, err = ParseRegistryName(name)
	return ref, err == nil, err
}

// ParseRegistryName parses HOST/REPO[:TAG][@DIGEST] as an upstream image name, even if HOST now means an author. The
// node may still have pins, shares and images from the time when it did not.
func ParseRegistryName(name string) (ref upstream.Ref, err error) {
	if ref, err = upstream.ParseRef(name); err != nil {
		return ref, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if ref, err = upstream.ParseRef(ref.Repository() + strings.TrimPrefix(ref.String(), ref.Name())); err != nil {
		return ref, errors.Join(api.ErrBadRequest, err)
	}
	if ref.Tag == "" && ref.Digest == "" {
		ref.Tag = image.DefaultTag
	}
	return ref, nil
}

// MatchShare reports whether s, the given author's announcement of seeding an upstream image, matches the image
// reference t. If so, it returns a copy of s with the tag that t requests.
func (t Target) MatchShare(s ledger.Share, by ledger.AuthorID) (*ledger.Share, bool) {
	if t.Magnet == nil || !t.AcceptsAuthor(by) || (t.Shared.Host != "" && t.Shared.Name() != s.Registry+"/"+s.Repo) {
		return nil, false
	}
	if t.Shared.Tag != "" {
		s.Tag = t.Shared.Tag
	}
	return &s, true
}
