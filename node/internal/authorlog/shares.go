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
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// maxUntrustedSharers bounds the sharers of an image that are told besides those whom this user
	// trusts.
	maxUntrustedSharers = 100
	// maxShareLookback is how many statements of an author on an image are looked at for one that it
	// did not take back.
	maxShareLookback = 4
)

// Sharer is an author who shares an image of another registry, with the last that it says of
// that. It speaks for what a tag was, and does not stand by the image.
type Sharer struct {
	Author  ledger.AuthorID
	Called  string // as this user calls the author
	Trusted bool   // it is this user's own, has a name here, or somebody trusted speaks by it
	Entry   uint64 // of its log
	// Share says what the tag was (Root), which image is given (Image), and since when the
	// author says so (Created): the same is not said again while a tag stays.
	*ledger.Share
}

// Shares are the images of other registries that somebody shares, as the logs here tell.
type Shares struct{ *Catalog }

// Of tells who shares an image, with the last word of each that counts:
//
//	Of("docker.io/library/postgres:17")  who says what that tag was (see Meant for names that people type)
//	Of("sha256:…")                       who shares that image, or one platform of that index
//	Of(infohash)                         who shares what a magnet link is for
//
// Whom this user trusts comes first, and all of them do, however many strangers speak. Of
// these there are up to 100, the longest word first; more counts the others. It asks nobody,
// and nobody is no error.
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

// trusted are the authors whom this user trusts, its own among them.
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

// sharers reads the first word of each author that counts, of up to maxUntrustedSharers, and counts the
// authors after these.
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
			continue // it was taken back, or is of a history that was given up
		}
		heard = at.Author
		s := Sharer{Author: e.Author, Entry: e.Index, Share: e.Share}
		s.Called, _ = shares.NameIn(names, e.Author)
		all = append(all, s)
	}
	return all, more
}

// Torrents are the infohashes under which an image is shared as one of a repository, HOST/REPO, by
// its digest or that of an index it is in: first those of whom this user trusts, and up to most.
// None: nobody is known to share it there.
func (shares Shares) Torrents(repo string, image digest.Digest, most int) (all []string, err error) {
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
			continue // it was taken back, or is of another repository
		}
		if !slices.Contains(all, e.Share.Infohash) {
			all = append(all, e.Share.Infohash)
		}
		if heard++; len(all) == most || heard == maxUntrustedSharers {
			break
		}
	}
	return all, nil
}

// At reads what shares an image, by any of the names that Of takes; ErrNotFound
// where the entry does not, or not any more.
func (shares Shares) At(at store.EntryAt, image string) (*ledger.Entry, error) {
	e, _, err := shares.EntryAt(at)
	if err != nil {
		return nil, err
	}
	if e.Share == nil || !isSubject(e.Share, image) {
		return nil, fmt.Errorf("%w: entry %d of %s does not share %s", errdefs.ErrNotFound, at.Index, at.Author, image)
	}
	s, err := shares.deps.Ledger.Standing(e)
	if err == nil && s.Revoked != "" {
		err = fmt.Errorf("%w: %s", errdefs.ErrNotFound, s.Revoked)
	}
	return e, err
}

func isSubject(s *ledger.Share, image string) bool {
	return slices.Contains([]string{s.Name(), s.Infohash, string(s.Image.Digest), string(s.Root().Digest)}, image)
}

// ParseUpstreamRef reads what somebody typed for an image of another registry, as Docker does where
// nothing here has that name: "postgres:17" is docker.io/library/postgres:17. ok is false where
// it is a magnet link, or an author's.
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
	if ref, err = upstream.ParseRef(name); err != nil {
		return ref, false, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if ref, err = upstream.ParseRef(ref.Repository() + strings.TrimPrefix(ref.String(), ref.Name())); err != nil {
		return ref, false, errors.Join(errdefs.ErrBadRequest, err)
	}
	if ref.Tag == "" && ref.Digest == "" {
		ref.Tag = image.DefaultTag
	}
	return ref, true, nil
}

// MatchShare tells whether what somebody shares may answer the target, and gives it the name that
// was asked for.
func (t Target) MatchShare(s ledger.Share, by ledger.AuthorID) (*ledger.Share, bool) {
	if t.Magnet == nil || !t.AcceptsAuthor(by) || t.Shared.Host != "" && t.Shared.Name() != s.Registry+"/"+s.Repo {
		return nil, false
	}
	if t.Shared.Tag != "" {
		s.Tag = t.Shared.Tag
	}
	return &s, true
}
