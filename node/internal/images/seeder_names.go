package images

import (
	"errors"
	"slices"

	"github.com/dockchains/dockchain/node/kv"
)

// nameKey + AUTHOR-ID/REPO:TAG, or HOST/REPO:TAG, -> infohash, in the bucket store.Storage: the names by
// which the user published, shared, fetched or pulled images. A name means one image, the last, as a
// tag does in Docker. What the logs of others call that image besides is no name of the user's.
const nameKey = "name/"

// recordKey is the name of an image in these records.
func (c NamedImage) recordKey() string { return c.Repo().String() + ":" + c.Release.Tag }

// RecordName remembers by which name the user has an image. Without the record, it has one name less.
func (s *Seeder) RecordName(c NamedImage) {
	key, infohash := nameKey+c.recordKey(), c.Release.Infohash
	if c.Release.Tag == "" || s.LookupName(c.recordKey()) == infohash {
		return
	}
	if err := s.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, []byte(infohash)) }); err != nil {
		s.log.Warn("cannot save the name of an image", "infohash", infohash, "err", err)
	}
}

// LookupName is the image that has a name here, by its infohash; "" if none has.
func (s *Seeder) LookupName(name string) (infohash string) {
	err := s.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(nameKey + name)
		infohash = string(b)
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		s.log.Warn("cannot read the saved name of an image", "err", err)
	}
	return infohash
}

// NamesOf are the names that an image has here.
func (s *Seeder) NamesOf(infohash string) (names []string, err error) {
	return s.names(func(of string) bool { return of == infohash })
}

// AllNames are the images that have names here, by infohash.
func (s *Seeder) AllNames() (infohashes map[string]string, err error) {
	infohashes = map[string]string{}
	err = s.deps.Store.Storage().View(func(tx kv.Txn) error {
		for name, infohash := range tx.Each(nameKey, "") {
			infohashes[name] = string(infohash)
		}
		return tx.Err()
	})
	return infohashes, err
}

func (s *Seeder) names(is func(infohash string) bool) (names []string, err error) {
	err = s.deps.Store.Storage().View(func(tx kv.Txn) error {
		for name, infohash := range tx.Each(nameKey, "") {
			if is(string(infohash)) {
				names = append(names, name)
			}
		}
		return tx.Err()
	})
	return names, err
}

// RemoveNames takes names away from the images that have them.
func (s *Seeder) RemoveNames(names ...string) error {
	for some := range slices.Chunk(names, 1000) { // a transaction has its limits
		err := kv.MakeRoom(s.deps.Store.Storage(), func(tx kv.Txn) error {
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

// PruneNames forgets the names of images that are not here.
func (s *Seeder) PruneNames() error {
	names, err := s.names(func(infohash string) bool { return !s.Inventory.HasComplete(infohash) })
	if err != nil {
		return err
	}
	return s.RemoveNames(names...)
}
