package delta

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/release/seed"
)

// taggedImage is a local image with the tags that it was released under in one repository.
type taggedImage struct {
	*seed.LocalImage
	tags []string
}

// releaseNames caches the repositories and tags under which an author released the local images. It holds only the
// most recently queried author. Without it, each new release would need one log read per local image.
type releaseNames struct {
	mu         sync.Mutex
	author     ledger.AuthorID
	size       uint64 // number of log entries that the cache reflects
	byInfohash map[string][]releaseName
}

type releaseName struct{ repo, tag string }

// maxNewEntries limits the new log entries that are read to update the cache of local images' repositories and tags.
// With more, the cache is reset.
const maxNewEntries = 1000

// releasedIn returns the local images that author released in repo, most recently stored first.
func (u *Updater) releasedIn(ctx context.Context, author ledger.AuthorID, repo string) (found []taggedImage) {
	known := &u.names
	known.mu.Lock()
	defer known.mu.Unlock()
	if u.updateNames(ctx, author) != nil {
		return nil
	}
	for _, hold := range u.deps.Inventory.All() {
		names, ok := known.byInfohash[hold.Record.Infohash]
		if !ok {
			var err error
			if names, err = u.namesOf(ctx, hold.Record.Infohash, author); err != nil {
				continue
			}
			known.byInfohash[hold.Record.Infohash] = names
		}
		r := taggedImage{LocalImage: hold}
		for _, n := range names {
			if n.repo == repo {
				r.tags = append(r.tags, n.tag)
			}
		}
		if r.tags != nil {
			found = append(found, r)
		}
	}
	slices.SortFunc(found, func(a, b taggedImage) int {
		return cmp.Or(b.Record.Added.Compare(a.Record.Added), cmp.Compare(a.Record.Infohash, b.Record.Infohash))
	})
	return found
}

// updateNames brings the cache of local images' repositories and tags up to date with author's log. The caller holds
// u.names.mu.
func (u *Updater) updateNames(ctx context.Context, author ledger.AuthorID) error {
	k := &u.names
	head, err := u.deps.Ledger.Head(author)
	if err != nil {
		return err
	}
	if k.author != author || head.Size < k.size || head.Size-k.size > maxNewEntries {
		k.author, k.size, k.byInfohash = author, head.Size, map[string][]releaseName{}
		return nil
	}
	return u.deps.Ledger.EntriesOf(ctx, author, k.size, func(e *ledger.Entry) error {
		if r := e.Release; r != nil {
			names, err := u.namesOf(ctx, r.Infohash, author)
			if err != nil {
				return err
			}
			k.byInfohash[r.Infohash] = append(names, releaseName{r.Repo, r.Tag}) // may not be indexed yet
		}
		k.size = e.Index + 1
		return nil
	})
}

// namesOf returns the repositories and tags under which author released an image.
func (u *Updater) namesOf(
	ctx context.Context, infohash string, author ledger.AuthorID,
) (names []releaseName, err error) {
	places, err := u.deps.Store.ReleasesOf(infohash)
	if err != nil {
		return nil, err
	}
	enough := errors.New("enough")
	for _, at := range places {
		if at.Author != author {
			continue
		}
		err := u.deps.Ledger.EntriesOf(ctx, author, at.Index, func(e *ledger.Entry) error {
			if e.Release != nil {
				names = append(names, releaseName{e.Release.Repo, e.Release.Tag})
			}
			return enough
		})
		if err != nil && !errors.Is(err, enough) {
			return nil, err
		}
	}
	return names, nil
}
