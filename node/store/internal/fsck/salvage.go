package fsck

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
)

// logLevel is the level of write-ahead logs. Of two versions of a key, the one on the smaller level is the newer.
const logLevel = -1

// An entry is one version of a record.
type entry struct {
	key     string
	version uint64
	meta    byte
	value   []byte
}

func newEntry(key []byte, meta byte, value []byte) entry {
	return entry{key: string(y.ParseKey(key)), version: y.ParseTs(key), meta: meta, value: bytes.Clone(value)}
}

func compareEntries(a, b entry) int {
	return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(b.version, a.version))
}

type gap struct {
	loss.Gap
	level      int
	maxVersion uint64
}

// A State says how far a salvaged record can be trusted.
type State int

// The states, from the best to the worst. Package loss defines "outdated".
const (
	Current       State = iota
	MaybeOutdated       // a gap without a filter covers it
	Outdated            // the filter of a gap has its key
	Unreadable          // it has no value
)

// A Record is the newest surviving version of a key.
type Record struct {
	Key     string
	Value   []byte
	Version uint64
	State   State
}

// A Salvage reads what is left of a closed database. It holds the write-ahead logs in memory, and one block of each
// table. A block or entry in which one bit has flipped counts as readable, because its checksum shows which bit.
type Salvage struct {
	// IsBehind says that the newest transactions are missing as a whole.
	IsBehind bool

	dir    string
	files  map[string]*os.File
	flips  bitFlips
	tables []*tableSurvey
	logged []entry // of the write-ahead logs
	gaps   []gap
	newest uint64
}

// Survey finds the gaps of the database in dir. committed is a version that it is known to have reached, and each
// transaction has written the key everyWrite.
func Survey(dir string, committed uint64, everyWrite string) (_ *Salvage, err error) {
	s := &Salvage{dir: dir, files: map[string]*os.File{}, flips: bitFlips{}}
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	files, err := New(dir).filesByExtension()
	if err != nil {
		return nil, err
	}
	if err := s.surveyTables(files[".sst"]); err != nil {
		return nil, err
	}
	hasNewestWrite := func(g gap) bool { return g.maxVersion >= committed && g.MayHave(everyWrite) }
	for _, path := range files[".mem"] {
		data, err := s.readFile(path)
		if err != nil {
			return nil, err
		}
		s.surveyLog(path, data)
	}
	slices.SortFunc(s.logged, compareEntries)
	switch {
	case s.newest >= committed:
	case s.newest == 0 || !endCleanly(files[".mem"]):
		s.loseWrites(math.MaxUint64)
	default:
		s.IsBehind = !slices.ContainsFunc(s.gaps, hasNewestWrite)
	}
	return s, nil
}

// Gaps returns the parts of the database that cannot be read.
func (s *Salvage) Gaps() (all []loss.Gap) {
	for _, g := range s.gaps {
		all = append(all, g.Gap)
	}
	return all
}

// Walk visits the records that are not deleted, in the order of their keys. It may be called again.
func (s *Salvage) Walk(visit func(Record) error) error {
	sources, err := s.newMerger()
	for err == nil && sources.Len() > 0 {
		var r *Record
		if r, err = s.nextRecord(sources); r != nil && err == nil {
			err = visit(*r)
		}
	}
	return err
}

// nextRecord consumes all versions of the next key. It returns nil if the key is deleted.
func (s *Salvage) nextRecord(sources *merger) (*Record, error) {
	newest, level := sources.peek()
	r := &Record{Key: newest.key, Version: newest.version, State: Unreadable}
	for e := newest; e.key == r.Key; e, level = sources.peek() {
		if e.version == r.Version && r.State == Unreadable { // a value that Badger has moved has two entries
			value, ok, err := s.valueOf(e)
			if err != nil {
				return nil, err
			}
			if ok {
				r.Value, r.State = value, s.stateOf(e, level)
			}
		}
		if err := sources.advance(); err != nil {
			return nil, err
		}
	}
	if newest.meta&metaDeleted != 0 || strings.HasPrefix(r.Key, "!badger!") {
		return nil, nil
	}
	return r, nil
}

func (s *Salvage) stateOf(e entry, level int) (state State) {
	for _, g := range s.gaps {
		switch {
		case level < g.level || e.version >= g.maxVersion || !g.MayHave(e.key):
		case g.Filter != nil:
			return Outdated
		default:
			state = MaybeOutdated
		}
	}
	return state
}

// readFile is readAt for a whole file.
func (s *Salvage) readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, unlessDamage(err)
	}
	return s.readAt(place{path, 0}, int(info.Size()))
}

// readAt reads length bytes. Those of bad sectors, and those that the file lacks, are zero.
func (s *Salvage) readAt(at place, length int) (_ []byte, err error) {
	data, f := make([]byte, length), s.files[at.path]
	if f == nil {
		if f, err = os.Open(at.path); err != nil {
			return data, unlessDamage(err)
		}
		s.files[at.path] = f
	}
	for done := 0; done < length; {
		n, err := f.ReadAt(data[done:], at.offset+int64(done))
		if !errors.Is(err, syscall.EIO) {
			return data, unlessDamage(err)
		}
		done += n + sectorSize - int((at.offset+int64(done+n))%sectorSize)
	}
	return data, nil
}

func unlessDamage(err error) error {
	if damage.In(damage.Classify("", err, "")) != nil {
		return nil
	}
	return err
}

// Close closes the database's files.
func (s *Salvage) Close() {
	for _, f := range s.files {
		_ = f.Close() // nothing was written
	}
}
