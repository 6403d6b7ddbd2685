package fsck

import (
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/node/store/damage"
)

var errChecksum = errors.New("a checksum does not match")

// Tables verifies the tables of an open database. It is much faster than All, because it only hashes those that it
// has seen before.
func (c *Checker) Tables() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	tables, err := c.readManifest()
	if err != nil {
		return err
	}
	maps.DeleteFunc(c.sums, func(id uint64, _ uint32) bool {
		_, isListed := tables[id]
		return !isListed
	})
	for id, t := range tables {
		if c.isUnchanged(id) {
			continue
		}
		if err := c.walkTable(id, t, func([]byte, byte, []byte) {}); err != nil && !c.wasCompacted(id) {
			return err
		}
	}
	return nil
}

// wasCompacted reports whether a table has left the manifest, which it does before Badger deletes its file.
func (c *Checker) wasCompacted(id uint64) bool {
	tables, err := c.readManifest()
	_, isListed := tables[id]
	return err == nil && !isListed
}

func (c *Checker) isUnchanged(id uint64) bool {
	want, isKnown := c.sums[id]
	if !isKnown {
		return false
	}
	f, err := os.Open(table.NewFilename(id, c.dir))
	if err != nil {
		return false
	}
	defer f.Close()
	sum := crc32.New(y.CastagnoliCrcTable)
	_, err = io.Copy(sum, f)
	return err == nil && sum.Sum32() == want
}

// hasForgottenTable reports whether a table that the manifest does not list has records that are nowhere else. A crash
// leaves unlisted tables too, but those only repeat other tables or a write-ahead log. It must run after walkTables.
func (c *Checker) hasForgottenTable(paths []string, seen versions) (found bool) {
	for _, path := range paths {
		id, _ := table.ParseFileID(path)
		if _, isListed := c.sums[id]; isListed {
			continue
		}
		data, _ := os.ReadFile(path)
		_ = decodeTable(data, compressionOf(data), func(key []byte, meta byte, _ []byte) { // it may be half written
			version := y.ParseTs(key)
			found = found || (meta&metaDeleted == 0 && seen.newestInTables < version && version < seen.oldestInLogs)
		})
	}
	return found
}

func (c *Checker) manifestPath() string { return filepath.Join(c.dir, badger.ManifestFilename) }

// readManifest returns the tables of the database by their IDs. A new database has no manifest.
func (c *Checker) readManifest() (map[uint64]badger.TableManifest, error) {
	f, err := os.Open(c.manifestPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	m, _, err := badger.ReplayManifestFile(f, 0, badger.Options{})
	return m.Tables, damage.Classify(f.Name(), err, "")
}

func (c *Checker) walkTable(id uint64, t badger.TableManifest, visit visitor) error {
	path := table.NewFilename(id, c.dir)
	data, err := os.ReadFile(path) // with mmap, a bad sector would be a fatal signal
	if err == nil {
		err = decodeTable(data, t.Compression, visit)
	}
	if err == nil {
		c.sums[id] = crc32.Checksum(data, y.CastagnoliCrcTable)
	}
	return damage.Classify(path, err, "")
}

func decodeTable(data []byte, compression options.CompressionType, visit visitor) (err error) {
	defer func() {
		if recover() != nil { // Badger uses lengths before it verifies them
			err = errChecksum
		}
	}()
	t, err := table.OpenInMemoryTable(data, 0, &table.Options{Compression: compression, ChkMode: options.OnBlockRead})
	if err != nil {
		return errChecksum
	}
	it := t.NewIterator(table.NOCACHE)
	defer it.Close()
	var count uint32
	for it.Rewind(); it.Valid(); it.Next() {
		v := it.Value()
		visit(it.Key(), v.Meta, v.Value)
		count++
	}
	if count != t.KeyCount() { // the iterator ends silently at a bad block
		return errChecksum
	}
	return nil
}
