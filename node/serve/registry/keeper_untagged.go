package registry

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// collectUntagged removes a repository's unreachable manifests and returns their digests. A manifest is kept if it is
// tagged, or if isRoot says so. So are the children and referrers (such as signatures and SBOMs) of kept manifests.
func (k *Keeper) collectUntagged(name string, s retention.Sweep) (map[digest.Digest]bool, error) {
	gone := map[digest.Digest]bool{}
	l := manifestGraph{k: k, name: name, sweep: s, children: map[digest.Digest][]digest.Digest{}}
	var going []manifestInfo
	err := k.repositories.bucket.View(func(tx kv.Txn) (err error) {
		going, err = l.unreachable(tx)
		return err
	})
	for _, m := range going {
		gone[m.digest] = true
	}
	if err != nil || s.DryRun {
		return gone, err
	}
	clear(gone)
	for more := len(going) > 0; more; {
		err := k.repositories.writes.free(func(tx kv.Txn) (err error) {
			if going, err = l.unreachable(tx); err != nil { // somebody may have pushed meanwhile
				return err
			}
			more = len(going) > maxUnlink
			going = going[:min(len(going), maxUnlink)]
			var errs []error
			for _, m := range going {
				errs = append(errs, k.repositories.removeRecord(tx, name, m.digest, m.manifestRecord, false))
				for _, tag := range l.cachedTags[m.digest] {
					errs = append(errs, tx.Delete(tagKey(name, tag)))
				}
			}
			return errors.Join(errs...)
		})
		if err != nil {
			return gone, err
		}
		for _, m := range going {
			gone[m.digest] = true
		}
	}
	return gone, nil
}

// manifestGraph computes which manifests of a repository are reachable, for garbage collection.
type manifestGraph struct {
	k        *Keeper
	name     string
	sweep    retention.Sweep
	children map[digest.Digest][]digest.Digest // cache of each index's manifests, which are immutable
	// cachedTags has the published cosign tags of each manifest that a gateway serves from its release. They do not keep
	// their manifest, and go with it. Each call of unreachable sets it.
	cachedTags map[digest.Digest][]string
}

// isRoot reports whether m is kept even without a tag. If the sweep removes untagged manifests, that is so only while m
// is recent, pinned or released.
func (l *manifestGraph) isRoot(m manifestInfo) bool {
	if isCached(l.name, m.digest, l.sweep) {
		return false
	}
	return !l.sweep.Untagged || !l.k.isOld(m.digest, m.Time, l.sweep) || l.sweep.Stays(m.digest)
}

// unreachable returns the manifests that can be collected. It returns none if a kept manifest is unreadable, because
// that could reference any of them.
func (l *manifestGraph) unreachable(tx kv.Txn) (out []manifestInfo, err error) {
	all := map[digest.Digest]manifestRecord{}
	referrers := map[digest.Digest][]digest.Digest{}
	var next []digest.Digest
	for key, value := range tx.Each(manifestKey(l.name, ""), "") {
		d, m := digest.Digest(key), manifestRecord{}
		if err := json.Unmarshal(value, &m); err != nil {
			return nil, fmt.Errorf("reading the record of %s: %w", d, err)
		}
		all[d] = m
		if m.Subject != "" {
			referrers[m.Subject] = append(referrers[m.Subject], d)
		}
		if l.isRoot(manifestInfo{manifestRecord: m, digest: d}) {
			next = append(next, d)
		}
	}
	l.cachedTags = map[digest.Digest][]string{}
	for key, value := range tx.Each(tagKey(l.name, ""), "") {
		var t tagRecord
		if err := json.Unmarshal(value, &t); err != nil {
			return nil, fmt.Errorf("reading the record of tag %s: %w", key, err)
		}
		if t.isPublished() && isCached(l.name, t.Digest, l.sweep) {
			l.cachedTags[t.Digest] = append(l.cachedTags[t.Digest], strings.Clone(key))
			continue
		}
		next = append(next, t.Digest)
	}
	if err := tx.Err(); err != nil {
		return nil, err
	}
	for len(next) > 0 {
		d := next[len(next)-1]
		next = next[:len(next)-1]
		m, here := all[d]
		if !here {
			continue // missing, or already visited
		}
		delete(all, d)
		in, err := l.childrenOf(manifestInfo{manifestRecord: m, digest: d})
		if err != nil {
			return nil, nil //nolint:nilerr // other repositories can still be collected
		}
		next = append(append(next, in...), referrers[d]...)
	}
	for d, m := range all {
		out = append(out, manifestInfo{manifestRecord: m, digest: d})
	}
	return out, nil
}

// childrenOf returns the digests of the manifests that index m lists.
func (l *manifestGraph) childrenOf(m manifestInfo) ([]digest.Digest, error) {
	if in, known := l.children[m.digest]; known {
		return in, nil
	}
	b, err := readDocument(m, func() (io.ReadCloser, error) { return l.k.blobs.Open(m.digest) })
	if err != nil {
		return nil, err
	}
	doc, err := image.Parse(m.MediaType, b)
	if err != nil {
		return nil, err
	}
	in := make([]digest.Digest, 0, len(doc.Manifests))
	for _, r := range doc.Manifests {
		in = append(in, r.Digest)
	}
	l.children[m.digest] = in
	return in, nil
}
