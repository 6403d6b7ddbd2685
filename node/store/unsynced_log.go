package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
)

// unsyncedFile has a line for each transaction that is not in the database yet, so that it survives the end of the
// process. A line starts with its CRC-32:
//
//	5c1e90aa {"since":42,"values":{"tag/quay.io/org/app:1":"eyJyb290Ijp7…"}}
const unsyncedFile = "unsynced-records"

// A changeSet holds writes to the bucket Upstream. It is not modified once readers can see it.
type changeSet struct {
	Since  uint64            `json:"since"`  // the database's version before the first unsynced write
	Values map[string][]byte `json:"values"` // nil deletes the key

	logSize int // bytes of the unsyncedFile that hold these writes
}

func (c *changeSet) line() []byte {
	b, _ := json.Marshal(c) // these types cannot fail
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(b), b)
}

// with returns c, which may be nil, followed by the transaction in line. It returns nil if line is damaged, or is left
// from an earlier log.
func (c *changeSet) with(line []byte) *changeSet {
	var next changeSet
	_, text, _ := bytes.Cut(line, []byte(" "))
	if err := json.Unmarshal(text, &next); err != nil || len(next.Values) == 0 || !bytes.Equal(next.line(), line) {
		return nil
	}
	next.logSize = len(line)
	if c == nil {
		return &next
	}
	if c.Since != next.Since {
		return nil
	}
	all := maps.Clone(c.Values)
	maps.Copy(all, next.Values)
	return &changeSet{Since: c.Since, Values: all, logSize: c.logSize + len(line)}
}

// decodeChanges returns the transactions before the first damaged line, or nil if there are none.
func decodeChanges(log []byte) (all *changeSet) {
	for line := range bytes.Lines(log) {
		next := all.with(line)
		if next == nil {
			break
		}
		all = next
	}
	return all
}

func (s *Store) unsyncedPath() string { return filepath.Join(s.disk.dir, unsyncedFile) }

// writeUnsyncedLog makes line the last of the unsyncedFile, which is then size bytes long.
func (s *Store) writeUnsyncedLog(line []byte, size int) error {
	f, err := os.OpenFile(s.unsyncedPath(), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(line, int64(size-len(line)))
	return errors.Join(err, f.Truncate(int64(size)), f.Close())
}

func (s *Store) syncUnsyncedLog() error {
	f, err := os.OpenFile(s.unsyncedPath(), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), durable.SyncDir(s.disk.dir))
}
