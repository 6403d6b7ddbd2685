package share

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// allPlatforms replaces the platform in a record's key if all platforms of a tag are shared.
const allPlatforms = "*"

// shareRecord is the stored state of a shared tag.
type shareRecord struct {
	Follow   bool          `json:"follow,omitempty"` // also share the tag's future images
	Added    time.Time     `json:"added"`
	Checked  time.Time     `json:"checked,omitzero"` // when the tag was last polled
	Failed   string        `json:"failed,omitempty"` // why the last poll or update failed
	Current  seededImage   `json:"now"`
	Previous []seededImage `json:"before,omitempty"` // earlier images of the tag that are still seeded
}

// seededImage identifies an image that this node seeds because a shared tag points to it, or did so earlier.
type seededImage struct {
	Infohash string        `json:"infohash"`
	Root     digest.Digest `json:"root"`           // the digest that the tag pointed to
	Until    time.Time     `json:"until,omitzero"` // when seeding ends; set only for previous images
}

func decodeShareRecord(b []byte) (r shareRecord, err error) {
	if err = json.Unmarshal(b, &r); err != nil {
		return r, err
	}
	for _, g := range append(slices.Clone(r.Previous), r.Current) {
		if _, err := metainfo.ParseInfohash(g.Infohash); err != nil {
			return r, err
		}
		if err := g.Root.Validate(); err != nil {
			return r, fmt.Errorf("invalid shared digest: %w", err)
		}
	}
	return r, nil
}

// shareEntry is the stored state of a shared tag, together with the name and platform that form its database key.
type shareEntry struct {
	name, platform string
	shareRecord
}

func (e shareEntry) key() string { return e.name + " " + e.platform }

// records returns the stored state of the shared tag name, or of all tags that this node shares if name is "".
func (s *Sharer) records(name string) (all []shareEntry, err error) {
	prefix := ""
	if name != "" {
		prefix = name + " "
	}
	err = s.deps.Store.Sharing().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(prefix, "") {
			r, err := decodeShareRecord(b)
			if err != nil {
				s.log.Warn("cannot read a shared image's record", "key", prefix+key, "err", err)
				continue
			}
			name, platform, _ := strings.Cut(prefix+key, " ")
			all = append(all, shareEntry{name, platform, r})
		}
		return tx.Err()
	})
	return all, err
}

func (s *Sharer) put(e shareEntry) error {
	b, err := json.Marshal(e.shareRecord)
	if err != nil {
		return err
	}
	if err := s.deps.Store.Sharing().Update(func(tx kv.Txn) error { return tx.Set(e.key(), b) }); err != nil {
		return fmt.Errorf("saving a shared image's record: %w", err)
	}
	return nil
}

func (s *Sharer) find(name, platform string) (shareEntry, bool, error) {
	e := shareEntry{name: name, platform: platform}
	err := s.deps.Store.Sharing().View(func(tx kv.Txn) error {
		b, err := tx.Get(e.key())
		if err == nil {
			e.shareRecord, err = decodeShareRecord(b)
		}
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return e, false, nil
	}
	return e, err == nil, err
}

// IsShared reports whether an image is the current image of a shared tag, and so must not be evicted. It returns true
// if the records cannot be read.
func (s *Sharer) IsShared(infohash string) bool {
	all, err := s.records("")
	return err != nil || slices.ContainsFunc(all, func(e shareEntry) bool { return e.Current.Infohash == infohash })
}

// SharedAs returns the names (HOST/REPO:TAG) under which an image is currently shared.
func (s *Sharer) SharedAs(infohash string) (names []string, err error) {
	all, err := s.records("")
	for _, e := range all {
		if e.Current.Infohash == infohash && !slices.Contains(names, e.name) {
			names = append(names, e.name)
		}
	}
	return names, err
}

// stopSeeding stops seeding the listed images, unless they are shared under another name, released by this node's
// author, or pinned.
func (s *Sharer) stopSeeding(ctx context.Context, list []seededImage) error {
	all, err := s.records("")
	if err != nil {
		return err
	}
	kept := map[string]bool{}
	for _, e := range all {
		for _, g := range append(e.Previous, e.Current) {
			kept[g.Infohash] = true
		}
	}
	for _, g := range list {
		ih, err := metainfo.ParseInfohash(g.Infohash)
		if err != nil {
			return err
		}
		releases, err := s.deps.Store.ReleasesOf(g.Infohash)
		if err != nil {
			return err
		}
		for _, at := range releases {
			kept[g.Infohash] = kept[g.Infohash] || at.Author == s.deps.Me.ID
		}
		img, complete := s.deps.Inventory.Complete(ih)
		pinned := complete && (s.deps.LocalImages.IsPinned(g.Root) || s.deps.LocalImages.IsPinned(img.Record.Root.Digest))
		if pinned || kept[g.Infohash] {
			continue
		}
		if err := s.deps.Seeder.Unregister(ctx, ih); err != nil {
			return err
		}
	}
	return nil
}

// HoldShared resumes seeding shared images that are stored but not being seeded, as after a crash. It skips images for
// which this node's author log has no signed entry.
func (s *Sharer) HoldShared(ctx context.Context) error {
	all, err := s.records("")
	if err != nil {
		return err
	}
	for _, e := range all {
		for _, g := range append(e.Previous, e.Current) {
			places, err := s.deps.Store.Shares(g.Infohash, s.deps.Me.ID, 1)
			if err != nil {
				return err
			}
			if len(places) == 0 {
				continue // unsigned; the next poll or Share call signs it
			}
			said, err := s.deps.Catalog.Shares.At(places[0], g.Infohash)
			if err != nil {
				s.log.Debug("skipping a revoked share", "name", e.name, "err", err)
				continue
			}
			s.deps.Seeder.RestoreOwn(ctx, &said.Share.Release)
			if ih, err := metainfo.ParseInfohash(g.Infohash); err == nil {
				s.deps.LocalImages.AddParentIndex(ih, said.Share)
			}
		}
	}
	return nil
}
