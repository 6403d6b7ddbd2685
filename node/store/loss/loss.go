// Package loss describes what a database has lost. Package store finds that out, and package healing acts on it.
//
// A gap is a part of the database's files that cannot be read. Only the ranges of its keys are known. A surviving
// record is outdated if a gap may have had a newer version of it, or its deletion.
//
// The description is the file db/records/loss: a [Loss] in gob encoding, followed by the SHA-256 of that.
package loss

import (
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/recordkind"
)

// End sorts after all keys.
const End = "\xff"

// A Range is the keys from From to To, both included.
type Range struct{ From, To string }

// A Gap is the unreadable part of one file.
type Gap struct {
	Ranges []Range
	Filter []byte // the Bloom filter of the table's keys; nil if it is lost too
}

// Everything returns a Gap that may have had any key.
func Everything() Gap { return Gap{Ranges: []Range{{"", End}}} }

// MayHave reports whether g may have had key.
func (g Gap) MayHave(key string) bool {
	isInside := slices.ContainsFunc(g.Ranges, func(r Range) bool { return r.From <= key && key <= r.To })
	return isInside && (g.Filter == nil || y.Filter(g.Filter).MayContainKey([]byte(key)))
}

// A Set is the keys whose records may be lost.
type Set struct {
	Gaps []Gap
	Keys []string // sorted; their values are unreadable, or were dropped as outdated
}

// All returns the Set of all keys.
func All() Set { return Set{Gaps: []Gap{Everything()}} }

// IsEmpty reports whether no record is lost.
func (s Set) IsEmpty() bool { return len(s.Gaps) == 0 && len(s.Keys) == 0 }

// MayHave reports whether the record key may be lost.
func (s Set) MayHave(key string) bool {
	_, isListed := slices.BinarySearch(s.Keys, key)
	return isListed || slices.ContainsFunc(s.Gaps, func(g Gap) bool { return g.MayHave(key) })
}

// Under returns the parts of s whose keys begin with prefix, without that prefix.
func (s Set) Under(prefix string) (all []Range) {
	for _, g := range s.Gaps {
		for _, r := range g.Ranges {
			if from, to := max(r.From, prefix), min(r.To, prefix+End); from <= to {
				all = append(all, Range{from[len(prefix):], to[len(prefix):]})
			}
		}
	}
	first, _ := slices.BinarySearch(s.Keys, prefix)
	for _, key := range s.Keys[first:] {
		name, isUnder := strings.CutPrefix(key, prefix)
		if !isUnder {
			break
		}
		all = append(all, Range{name, name})
	}
	return all
}

// Touches reports whether a record with one of the prefixes may be lost.
func (s Set) Touches(prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return len(s.Under(prefix)) > 0 })
}

// TouchesLogs reports whether a part of an author's log may be lost, or of the lookup indexes that follow from logs.
func (s Set) TouchesLogs() bool {
	isTouched := func(k recordkind.Kind) bool { return s.Touches(k.Prefix) }
	return s.Touches(recordkind.Ledger) || slices.ContainsFunc(recordkind.With(recordkind.Lookup), isTouched)
}

// Located returns s without the gaps that have no filter. Those cover many keys that they never had.
func (s Set) Located() Set {
	return Set{Gaps: slices.DeleteFunc(slices.Clone(s.Gaps), func(g Gap) bool { return g.Filter == nil }), Keys: s.Keys}
}

// With returns the union of s and other.
func (s Set) With(other Set) Set {
	keys := slices.Concat(s.Keys, other.Keys)
	slices.Sort(keys)
	return Set{Gaps: slices.Concat(s.Gaps, other.Gaps), Keys: slices.Compact(keys)}
}

// A Stage says how far the node has dealt with a loss. Each step can run again after a crash.
type Stage int

// The stages.
const (
	Done     Stage = iota
	Found          // only the database knows
	Refilled       // a backup has added records
)

// A Loss is the result of the last repair. The zero Loss means that there was none.
type Loss struct {
	Set
	Stage       Stage
	At          time.Time
	Earlier     Set    // what earlier repairs have lost, and no backup has filled
	IsPureCache bool   // at the time of the damage
	IsBehind    bool   // the newest transactions are missing as a whole
	WasMissing  bool   // the user has removed the database
	HasOutdated bool   // outdated records were kept, because their gap has no filter and concerns too many
	HasBackup   bool   // a backup has filled Set
	Records     int    // how many were kept
	SetAside    string // the folder with the damaged files, relative to db/records; "" if there is none

	Doubts []string // the reasons why the node stays offline until the user accepts them
}

// After returns l as of now, with what is still open from the previous loss.
func (l Loss) After(previous Loss) Loss {
	l.At, l.Doubts = time.Now().UTC(), previous.Doubts
	switch {
	case previous.Stage != Done:
		l.Set, l.Earlier = l.With(previous.Set), previous.Earlier
		l.IsBehind, l.HasOutdated = l.IsBehind || previous.IsBehind, l.HasOutdated || previous.HasOutdated
	case !previous.HasBackup:
		l.Earlier = previous.Fillable()
	}
	return l
}

// Fillable returns the keys that a backup may fill.
func (l Loss) Fillable() Set { return l.With(l.Earlier) }

// NeedsBackup reports whether records are lost, and no backup has been tried.
func (l Loss) NeedsBackup() bool { return !l.HasBackup && !l.Fillable().IsEmpty() }

func fileIn(db string) string { return filepath.Join(db, "records", "loss") }

// Read returns the Loss of the database in the folder db.
func Read(db string) (l Loss, err error) {
	b, err := os.ReadFile(fileIn(db))
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err == nil {
		l, err = decode(b)
	}
	return l, damage.Classify(fileIn(db), err, "it lists what the last repair has lost. Check your blocks, then delete it")
}

func decode(b []byte) (l Loss, err error) {
	size := max(len(b)-sha256.Size, 0)
	if sum := sha256.Sum256(b[:size]); !bytes.Equal(sum[:], b[size:]) {
		return l, errors.New("its checksum does not match")
	}
	err = gob.NewDecoder(bytes.NewReader(b[:size])).Decode(&l)
	return l, err
}

// Write durably saves l for the database in the folder db.
func (l Loss) Write(db string) error {
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(l); err != nil {
		return err
	}
	sum := sha256.Sum256(b.Bytes())
	return durable.Write(fileIn(db), append(b.Bytes(), sum[:]...), 0o600)
}
