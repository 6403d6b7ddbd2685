package images

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger"
)

// taggedImage is an image that is here, with the tags under which it came out in one repository.
type taggedImage struct {
	*LocalImage
	tags []string
}

// releaseNames remembers what the author who was asked about last has called the images that are
// here. Without it, each release would read one entry of the log for every image on the disk.
type releaseNames struct {
	mu         sync.Mutex
	author     ledger.AuthorID
	size       uint64                   // of the log, as far as it is considered
	byInfohash map[string][]releaseName // by infohash
}

type releaseName struct{ repo, tag string }

// maxNewEntries are read to keep the names true. After more, they are forgotten.
const maxNewEntries = 1000

// releasedIn are the images here that an author released in a repository, the last to come first.
func (u *Updater) releasedIn(ctx context.Context, author ledger.AuthorID, repo string) (found []taggedImage) {
	known := &u.names
	known.mu.Lock()
	defer known.mu.Unlock()
	if u.updateNames(ctx, author) != nil {
		return nil
	}
	for _, hold := range u.deps.Seeder.Inventory.All() {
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

// updateNames takes in what a log has got since the last time.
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
			k.byInfohash[r.Infohash] = append(names, releaseName{r.Repo, r.Tag}) // the store may not have noted it yet
		}
		k.size = e.Index + 1
		return nil
	})
}

// namesOf are those under which an author released an image.
func (u *Updater) namesOf(ctx context.Context, infohash string, author ledger.AuthorID) (names []releaseName, err error) {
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
