package seed

import (
	"errors"
	"slices"

	"github.com/dockchains/dockchain/internal/kv"
)

// nameKey is the key prefix, in store.Storage, of records that map AUTHOR-ID/REPO:TAG or HOST/REPO:TAG to an infohash.
// They hold only the names under which the user published, shared, fetched or pulled an image, not its names in other
// logs. Like a Docker tag, a name points to the latest such image.
const nameKey = "name/"

// FullName returns the name under which the image is recorded in the database: AUTHOR-ID/REPO:TAG or HOST/REPO:TAG.
func (c NamedImage) FullName() string { return c.Repo().String() + ":" + c.Release.Tag }

// RecordName saves c's name as a local name of its image. A failure only loses that name, and is logged.
func (li *LocalImages) RecordName(c NamedImage) {
	key, infohash := nameKey+c.FullName(), c.Release.Infohash
	if c.Release.Tag == "" || li.LookupName(c.FullName()) == infohash {
		return
	}
	if err := li.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, []byte(infohash)) }); err != nil {
		li.log.Warn("cannot save the name of an image", "infohash", infohash, "err", err)
	}
}

// LookupName returns the infohash of the image with the given local name, or "".
func (li *LocalImages) LookupName(name string) (infohash string) {
	err := li.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(nameKey + name)
		infohash = string(b)
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		li.log.Warn("cannot read the saved name of an image", "err", err)
	}
	return infohash
}

// NamesOf returns the local names of an image.
func (li *LocalImages) NamesOf(infohash string) (names []string, err error) {
	return li.names(func(of string) bool { return of == infohash })
}

// AllNames returns a map from each local image name to its infohash.
func (li *LocalImages) AllNames() (infohashes map[string]string, err error) {
	infohashes = map[string]string{}
	err = li.deps.Store.Storage().View(func(tx kv.Txn) error {
		for name, infohash := range tx.Each(nameKey, "") {
			infohashes[name] = string(infohash)
		}
		return tx.Err()
	})
	return infohashes, err
}

func (li *LocalImages) names(is func(infohash string) bool) (names []string, err error) {
	err = li.deps.Store.Storage().View(func(tx kv.Txn) error {
		for name, infohash := range tx.Each(nameKey, "") {
			if is(string(infohash)) {
				names = append(names, name)
			}
		}
		return tx.Err()
	})
	return names, err
}

// RemoveNames deletes local image names. The images stay.
func (li *LocalImages) RemoveNames(names ...string) error {
	for some := range slices.Chunk(names, 1000) { // stay within the transaction size limit
		err := kv.MakeRoom(li.deps.Store.Storage(), func(tx kv.Txn) error {
			var errs []error
			for _, name := range some {
				errs = append(errs, tx.Delete(nameKey+name))
			}
			return errors.Join(errs...)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// PruneNames deletes the names of images that are not stored completely.
func (li *LocalImages) PruneNames() error {
	names, err := li.names(func(infohash string) bool { return !li.deps.Inventory.HasComplete(infohash) })
	if err != nil {
		return err
	}
	return li.RemoveNames(names...)
}
