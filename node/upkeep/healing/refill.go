package healing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/upkeep/backup"
)

// RefillDeps are the parts of a node that [Dir.Refill] uses.
type RefillDeps struct {
	Store     *store.Store
	Blobs     *blobs.Store
	Retention retention
	Images    Images
	KeptBlobs func(context.Context) (map[digest.Digest]string, error)
	IsRemoved func(infohash string) bool
	ReadMap   func(digest.Digest) (image.TorrentMap, error)
	// MergeLayerList takes a file of the backup. It returns the network whose list of private layers has grown, or "".
	MergeLayerList func(name string, content []byte) (network string, _ error)
}

type retention interface {
	Protected(context.Context, []store.Held) ([]store.Held, error)
	BlobsOf(store.Held) []digest.Digest
	NameOf(context.Context, store.Held) string
}

// A Refill is what a backup has added to a data directory.
type Refill struct {
	Backup backup.Summary

	added []string
	heads []ledger.Head // before
	blobs blobRefill
	lists []string // the networks whose lists of private layers have grown
}

// Refill adds the lost records, blobs and lists of private layers that a backup has. The node must then be opened
// again. After an error, some may have been added.
func (d Dir) Refill(ctx context.Context, deps RefillDeps, archive io.Reader) (r Refill, _ error) {
	lost, err := loss.Read(d.path("db"))
	if err != nil {
		return r, err
	}
	if r.heads, err = deps.Store.Ledgers().Heads("", math.MaxInt); err != nil {
		return r, err
	}
	r.blobs = blobRefill{subsets: map[string][]byte{}, returned: map[digest.Digest]string{}}
	useRecords := func(next func() (string, []byte, error)) (err error) {
		if !lost.Fillable().IsEmpty() {
			lost.Stage, lost.Set, lost.Earlier = loss.Refilled, lost.Fillable(), loss.Set{}
			if err := lost.Write(d.path("db")); err != nil {
				return err
			}
		}
		r.added, err = deps.Store.Refill(func() (string, []byte, error) {
			key, value, err := next()
			r.blobs.noteRecord(key, value)
			return key, value, err
		})
		return err
	}
	useBlob := func(blob digest.Digest, size int64, content io.Reader) error {
		return r.blobs.offer(ctx, deps, blob, size, content)
	}
	useFile := func(name string, content []byte) error {
		network, err := deps.MergeLayerList(name, content)
		if network != "" {
			r.lists = append(r.lists, network)
		}
		return err
	}
	visitor := backup.Visitor{AuthorFile: useFile, Records: useRecords, Blob: useBlob}
	r.Backup, err = backup.ReadContent(archive, string(authorkeys.In(d.home).ID()), visitor)
	hasSameGaps := r.Backup.LostAt.Equal(lost.At)
	if err == nil && lost.NeedsBackup() && !hasSameGaps {
		lost.HasBackup = true
		err = lost.Write(d.path("db"))
	}
	return r, errors.Join(err, r.blobs.register(ctx, deps))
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
	for _, name := range slices.Compact(slices.Sorted(maps.Values(r.blobs.returned))) {
		lines = append(lines, Line{Kind: "files of images", From: name, To: name})
	}
	for _, network := range slices.Compact(slices.Sorted(slices.Values(r.lists))) {
		lines = append(lines, Line{Kind: "lists of private layers", From: network, To: network})
	}
	return lines, err
}

// isGone reports whether key is a tag that the Mender has deleted again, because its image is gone.
func isGone(db *store.Store, key string) bool {
	rest, isPushed := strings.CutPrefix(key, recordkind.Registry)
	return isPushed && db.Registry().View(func(tx kv.Txn) error {
		_, err := tx.Get(rest)
		return err
	}) != nil
}
