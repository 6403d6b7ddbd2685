package contentstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

const (
	linkKey = "containerd/"
	// ownCopy and ownRecord replace the size of a layer after Keep.
	ownCopy, ownRecord = -1, "own"
	// maxUnlinks is how many deletions fit in one transaction.
	maxUnlinks = 5000
)

func (o *Overlay) loadLinks() error {
	if !o.IsEnabled() {
		return nil
	}
	return o.records.View(func(tx kv.Txn) error {
		for d, b := range tx.Each(linkKey, "") {
			if size, err := strconv.ParseInt(string(b), 10, 64); err == nil {
				o.links[digest.Digest(d)] = size
			} else if string(b) == ownRecord {
				o.links[digest.Digest(d)] = ownCopy
			}
		}
		return tx.Err()
	})
}

// Link durably makes containerd's file of d a part of the node's cache. It also works on a full disk.
func (o *Overlay) Link(d digest.Digest, size int64) error {
	return o.save(d, size, strconv.FormatInt(size, 10))
}

// Keep gives the node its own copy of the cached layer d, and marks it as one that should outlast containerd's. A later
// Link removes the mark.
func (o *Overlay) Keep(ctx context.Context, d digest.Digest) error {
	defer o.own.NewLease().Add(d).Release()
	if err := o.Restore(ctx, d); err != nil {
		return err
	}
	if _, err := o.own.Stat(d); err != nil {
		return err
	}
	if err := o.own.Sync(d); err != nil {
		return err
	}
	return o.save(d, ownCopy, ownRecord)
}

// IsKept reports whether the node has the copy of d that Keep has made.
func (o *Overlay) IsKept(d digest.Digest) bool {
	_, err := o.own.Stat(d)
	o.mu.Lock()
	defer o.mu.Unlock()
	return err == nil && o.links[d] == ownCopy
}

func (o *Overlay) save(d digest.Digest, size int64, record string) error {
	o.saving.Lock() // readers must not wait for the disk
	defer o.saving.Unlock()
	err := kv.MakeRoom(o.records, func(tx kv.Txn) error {
		return tx.Set(linkKey+d.String(), []byte(record))
	})
	if err != nil {
		return fmt.Errorf("saving that containerd has %s: %w", d, err)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.links[d] = size
	return nil
}

// Prune removes the links of all blobs that are not in needed.
func (o *Overlay) Prune(needed map[digest.Digest]bool) error {
	o.saving.Lock()
	defer o.saving.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	unneeded := slices.DeleteFunc(slices.Collect(maps.Keys(o.links)), func(d digest.Digest) bool { return needed[d] })
	for batch := range slices.Chunk(unneeded, maxUnlinks) {
		err := kv.MakeRoom(o.records, func(tx kv.Txn) error {
			for _, d := range batch {
				delete(o.links, d)
				if err := tx.Delete(linkKey + d.String()); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("forgetting layers in containerd's store: %w", err)
		}
	}
	return nil
}

// Linked returns the sizes of the cached blobs that are now only in containerd's store.
func (o *Overlay) Linked() map[digest.Digest]int64 {
	o.mu.Lock()
	links := maps.Clone(o.links)
	o.mu.Unlock()
	maps.DeleteFunc(links, func(d digest.Digest, _ int64) bool {
		if _, err := o.own.Stat(d); err == nil {
			return true
		}
		_, err := o.Stat(d)
		return err != nil
	})
	return links
}

func (o *Overlay) linkedSize(d digest.Digest) (size int64, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	size, ok = o.links[d]
	return size, ok && size != ownCopy
}
