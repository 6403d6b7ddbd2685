package healing

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/backup"
	"github.com/dockchains/dockchain/node/internal/author/authorkeys"
	"github.com/dockchains/dockchain/node/internal/storage/loss"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
)

// A Refill is what a backup has added to a repaired database.
type Refill struct {
	Backup backup.Summary

	added []string
	heads []ledger.Head // before
}

// Refill adds the lost records that a backup has to db. The node must then be opened again. After an error, some may
// have been added.
func (d Dir) Refill(db *store.Store, archive io.Reader) (r Refill, _ error) {
	lost, err := loss.Read(d.path("db"))
	if err != nil {
		return r, err
	}
	if r.heads, err = db.Ledgers().Heads("", math.MaxInt); err != nil {
		return r, err
	}
	author := string(authorkeys.In(d.home).ID())
	r.Backup, err = backup.ReadRecords(archive, author, func(next func() (string, []byte, error)) (err error) {
		lost.Stage, lost.HasBackup, lost.Set, lost.Earlier = loss.Refilled, true, lost.Fillable(), loss.Set{}
		if err := lost.Write(d.path("db")); err != nil {
			return err
		}
		r.added, err = db.Refill(next)
		return err
	})
	return r, err
}

// Returned lists what has returned to db, once the node has been opened again.
func (r Refill) Returned(db *store.Store) (lines []Line, _ error) {
	before := map[ledger.AuthorID]uint64{}
	for _, h := range r.heads {
		before[h.Author] = h.Size
	}
	heads, err := db.Ledgers().Heads("", math.MaxInt)
	for _, h := range heads {
		if h.Size > before[h.Author] {
			lines = append(lines, logLine(h.Author, fmt.Sprintf("it had %d, and has %d", before[h.Author], h.Size)))
		}
	}
	kept := slices.DeleteFunc(slices.Sorted(slices.Values(r.added)), func(key string) bool { return isGone(db, key) })
	for _, l := range linesOf(loss.Set{Keys: kept}, false) {
		if l.From == "" {
			l.Note = "that the backup had"
		}
		lines = append(lines, l)
	}
	return lines, err
}

// isGone reports whether key is a tag that the Mender has deleted again, because its image is gone.
func isGone(db *store.Store, key string) bool {
	rest, isPushed := strings.CutPrefix(key, "registry/")
	return isPushed && db.Registry().View(func(tx kv.Txn) error {
		_, err := tx.Get(rest)
		return err
	}) != nil
}
