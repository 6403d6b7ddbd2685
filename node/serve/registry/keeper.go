package registry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Keeper tells the garbage collector (package retention) which blobs the pushed repositories need. It depends only on
// the database and the blob store, so it can be created before the Registry.
type Keeper struct {
	repositories *repoStore
	blobs        *blobs.Store
}

// NewKeeper returns a Keeper for the repositories stored in bucket.
func NewKeeper(bucket kv.Bucket, b *blobs.Store) *Keeper {
	return &Keeper{repositories: newRepoStore(bucket, time.Now), blobs: b}
}

// maxUnlink is the maximum number of blobs or manifests that one transaction removes from a repository.
const maxUnlink = 500

// Needs tells the garbage collector which blobs to keep, by calling need for each. These are all pushed manifests
// (including untagged ones, unless s.Untagged is set), the blobs they reference, and recent uploads whose manifest may
// still arrive. A gateway does not need those that s.IsCached names, because it serves them from their release. Needs
// removes all other blobs from their repositories and calls gone for them. A dry run only calls gone.
//
// A blob that a client has just found is not collected, because every request marks it with blobs.Store.Use. Removal
// cannot race with a manifest push, because both are transactions.
func (k *Keeper) Needs(ctx context.Context, s retention.Sweep, need func(digest.Digest), gone func(api.CollectedItem)) error {
	repos, err := k.repositoryNames()
	if err != nil {
		return fmt.Errorf("listing the local repositories: %w", err)
	}
	for _, name := range repos {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := k.needsOf(name, s, need, gone); err != nil {
			return fmt.Errorf("reading repository %s: %w", name, err)
		}
	}
	return nil
}

func (k *Keeper) repositoryNames() (names []string, err error) {
	seen := map[string]bool{}
	err = k.repositories.bucket.View(func(tx kv.Txn) error {
		for _, prefix := range []string{"repo/", "manifest/", "link/"} {
			for key := range tx.Each(prefix, "") {
				name, _, _ := strings.Cut(key, ":") // names have no colon
				if !seen[name] {
					seen[name] = true
					names = append(names, name)
				}
			}
		}
		return tx.Err()
	})
	return names, err
}

func (k *Keeper) needsOf(name string, s retention.Sweep, need func(digest.Digest), gone func(api.CollectedItem)) error {
	var left map[digest.Digest]bool
	if s.Untagged || s.IsCached != nil {
		var err error
		left, err = k.collectUntagged(name, s)
		for d := range left {
			gone(api.CollectedItem{Kind: "manifest", Name: name, Digest: d.String(), Why: "no tag leads to it"})
		}
		if err != nil {
			return err
		}
	}
	referred, whole := map[digest.Digest]bool{}, true
	var candidates []digest.Digest
	err := k.repositories.bucket.View(func(tx kv.Txn) error {
		for key := range tx.Each(manifestKey(name, ""), "") {
			d := digest.Digest(key)
			if s.DryRun && left[d] {
				continue
			}
			need(d)
			if err := k.addReferences(d, referred); err != nil {
				whole = false // its references are unknown, so keep all links
			}
		}
		for key, value := range tx.Each(linkKey(name, ""), "") {
			d := digest.Digest(key)
			if whole && !referred[d] && k.isLinkDue(name, d, value, s) {
				candidates = append(candidates, d)
				continue
			}
			need(d)
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	for len(candidates) > 0 {
		n := min(len(candidates), maxUnlink)
		if err := k.unlink(name, candidates[:n], s, need, gone); err != nil {
			return err
		}
		candidates = candidates[n:]
	}
	return nil
}

// isLinkDue reports whether blob d may leave the named repository once no manifest lists it. link is its record.
func (k *Keeper) isLinkDue(name string, d digest.Digest, link []byte, s retention.Sweep) bool {
	_, linked, err := parseLink(link)
	return err == nil && (k.isOld(d, linked, s) || isCached(name, d, s))
}

// isOld reports whether d was pushed and last used before the sweep's grace period.
func (k *Keeper) isOld(d digest.Digest, pushed time.Time, s retention.Sweep) bool {
	return pushed.Before(s.Before) && k.blobs.IsIdle(d, s.Before)
}

func isCached(name string, d digest.Digest, s retention.Sweep) bool {
	return s.IsCached != nil && s.IsCached(name, d)
}

// unlink removes the blobs ds from the named repository during garbage collection, except those that clients have used
// or pushed since s.Before. It calls gone for each removed blob, and need for the others. A dry run only calls gone.
func (k *Keeper) unlink(name string, ds []digest.Digest, s retention.Sweep, need func(digest.Digest), gone func(api.CollectedItem)) error {
	going := ds
	if !s.DryRun {
		err := k.repositories.writes.free(func(tx kv.Txn) error {
			going = nil
			var errs []error
			for _, d := range ds {
				value, err := tx.Get(linkKey(name, d))
				if errors.Is(err, kv.ErrNotFound) {
					continue
				}
				if err != nil {
					return err
				}
				if !k.isLinkDue(name, d, value, s) {
					continue
				}
				going = append(going, d)
				errs = append(errs, tx.Delete(linkKey(name, d)), tx.Delete(usedKey(d, name)))
			}
			return errors.Join(errs...)
		})
		if err != nil {
			return err
		}
	}
	left := map[digest.Digest]bool{}
	for _, d := range going {
		left[d] = true
		gone(api.CollectedItem{Kind: "link", Name: name, Digest: d.String(), Why: "no manifest of the repository needs it"})
	}
	for _, d := range ds {
		if !left[d] {
			need(d)
		}
	}
	return nil
}

// addReferences adds the digests that manifest d references to referred.
func (k *Keeper) addReferences(d digest.Digest, referred map[digest.Digest]bool) error {
	size, err := k.blobs.Stat(d)
	if err == nil && size > image.MaxManifest {
		err = image.ErrTooLarge
	}
	if err != nil {
		return err
	}
	m := manifestInfo{manifestRecord: manifestRecord{Size: size}, digest: d}
	b, err := readDocument(m, func() (io.ReadCloser, error) { return k.blobs.Open(d) })
	if err != nil {
		return err
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return err
	}
	for _, r := range references(doc) {
		referred[r.Digest] = true
	}
	return nil
}

// encodeLink encodes the database value that records a blob as part of a repository. The value holds the blob's size
// in bytes, and the time at which it was added in Unix seconds.
func encodeLink(size int64, at time.Time) []byte {
	return strconv.AppendInt(append(strconv.AppendInt(nil, size, 10), ' '), at.Unix(), 10)
}

// parseLink decodes the database value that records a blob as part of a repository: the blob's size, and when it was
// added. The time is zero in values that older versions wrote.
func parseLink(b []byte) (size int64, at time.Time, err error) {
	first, second, dated := strings.Cut(string(b), " ")
	if size, err = strconv.ParseInt(first, 10, 64); err != nil || !dated {
		return size, time.Time{}, err
	}
	seconds, err := strconv.ParseInt(second, 10, 64)
	return size, time.Unix(seconds, 0), err
}
