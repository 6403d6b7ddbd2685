package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// repoStore stores the pushed repositories. The package comment describes its keys.
type repoStore struct {
	bucket kv.Bucket
	writes *batcher
	now    func() time.Time
}

func newRepoStore(bucket kv.Bucket, now func() time.Time) *repoStore {
	return &repoStore{bucket: bucket, writes: newBatcher(bucket), now: now}
}

// The JSON values that a repoStore saves for repositories, tags and manifests.
type (
	repoRecord struct {
		Created       time.Time `json:"created"`
		PublishOnPush bool      `json:"publish_on_push,omitempty"`
	}
	tagRecord struct {
		Digest    digest.Digest `json:"digest"`
		Time      time.Time     `json:"time"`
		Ancestor  digest.Digest `json:"ancestor,omitempty"` // only for cosign's tags; see publish.Tagged
		IsHeld    bool          `json:"held,omitempty"`     // a list of referrers that waits for its image
		Overrides overridden    `json:"overrides,omitempty"`
	}
	manifestRecord struct {
		MediaType    string        `json:"media_type"`
		Size         int64         `json:"size"`
		ArtifactType string        `json:"artifact_type,omitempty"`
		Subject      digest.Digest `json:"subject,omitempty"`
		Time         time.Time     `json:"time"`
		WasTagged    bool          `json:"tagged,omitempty"` // only on a gateway; see Keeper.WasTagged
		Overrides    overridden    `json:"overrides,omitempty"`
	}
)

// Kinds of deletion markers (tombstones). A marker keeps the registry from serving published content in place of a
// tag, manifest or blob that a client deleted.
const (
	tombstoneTag      = ":tag:"
	tombstoneManifest = ":manifest:"
	tombstoneBlob     = ":blob:"
)

func repoKey(name string) string                         { return "repo/" + name }
func tagKey(name, tag string) string                     { return "tag/" + name + ":" + tag }
func manifestKey(name string, d digest.Digest) string    { return "manifest/" + name + ":" + d.String() }
func linkKey(name string, d digest.Digest) string        { return "link/" + name + ":" + d.String() }
func usedKey(d digest.Digest, name string) string        { return "used/" + d.String() + ":" + name }
func referrerKey(name string, s, d digest.Digest) string { return referrersOf(name, s) + d.String() }
func referrersOf(name string, s digest.Digest) string {
	return "referrer/" + name + ":" + s.String() + ":"
}
func tombstoneKey(name, kind, what string) string { return "gone/" + name + kind + what }
func pendingKey(name, tag string) string          { return "pending/" + name + ":" + tag }

// load reads a record; ok says whether there is one.
func load(tx kv.Txn, key string, into any) (ok bool, err error) {
	b, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	if err == nil {
		err = json.Unmarshal(b, into)
	}
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", key, err)
	}
	return true, nil
}

func save(tx kv.Txn, key string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return tx.Set(key, b)
}

func has(tx kv.Txn, key string) (bool, error) {
	_, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// manifestInfo is a manifestRecord with its digest.
type manifestInfo struct {
	manifestRecord
	digest       digest.Digest
	tagOverrides overridden // from the record of the tag by which it was found
}

// manifest looks up the tag or digest ref in the named repository. ok reports whether it was found. If not, gone
// reports whether a marker records that a client deleted it.
func (s *repoStore) manifest(name string, ref reference) (m manifestInfo, ok, gone bool, err error) {
	err = s.bucket.View(func(tx kv.Txn) error {
		m.digest = ref.digest
		if ref.tag != "" {
			var t tagRecord
			if ok, err = load(tx, tagKey(name, ref.tag), &t); err != nil {
				return err
			}
			if !ok {
				gone, err = has(tx, tombstoneKey(name, tombstoneTag, ref.tag))
				return err
			}
			m.digest = t.Digest
			m.tagOverrides = t.Overrides
		}
		if ok, err = load(tx, manifestKey(name, m.digest), &m.manifestRecord); ok || err != nil {
			return err
		}
		gone, err = has(tx, tombstoneKey(name, tombstoneManifest, m.digest.String()))
		return err
	})
	return m, ok, gone, err
}

// linked reports whether blob d belongs to the named repository, and returns its size. gone reports whether a deletion
// marker exists for it.
func (s *repoStore) linked(name string, d digest.Digest) (size int64, ok, gone bool, err error) {
	err = s.bucket.View(func(tx kv.Txn) error {
		if size, ok, err = linkOf(tx, name, d); ok || err != nil {
			return err
		}
		gone, err = has(tx, tombstoneKey(name, tombstoneBlob, d.String()))
		return err
	})
	return size, ok, gone, err
}

func linkOf(tx kv.Txn, name string, d digest.Digest) (int64, bool, error) {
	b, err := tx.Get(linkKey(name, d))
	if errors.Is(err, kv.ErrNotFound) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	size, _, err := parseLink(b)
	return size, err == nil, err
}

// link adds blob d to the named repository, so that clients can read it there.
func (s *repoStore) link(name string, d digest.Digest, size int64) error {
	return s.writes.update(func(tx kv.Txn) error { return s.addLink(tx, name, d, size) })
}

func (s *repoStore) addLink(tx kv.Txn, name string, d digest.Digest, size int64) error {
	known, err := s.existsTx(tx, name)
	if err != nil {
		return err
	}
	return errors.Join(
		s.ensureRepo(tx, name, known),
		tx.Set(linkKey(name, d), encodeLink(size, s.now())),
		tx.Set(usedKey(d, name), nil),
		tx.Delete(tombstoneKey(name, tombstoneBlob, d.String())),
	)
}

func (s *repoStore) existsTx(tx kv.Txn, name string) (bool, error) { return has(tx, repoKey(name)) }

// ensureRepo creates a repository's record, unless known says that it exists.
func (s *repoStore) ensureRepo(tx kv.Txn, name string, known bool) error {
	if known {
		return nil
	}
	return save(tx, repoKey(name), repoRecord{Created: s.now().UTC()})
}

// mount adds blob d to the repository name without an upload, provided that the repository from has it and mayRead
// allows that source. An empty from means any repository. It returns the source repository, or "" if none has the blob,
// and the blob's size in bytes.
func (s *repoStore) mount(
	name, from string, d digest.Digest, mayRead func(source string) bool,
) (source string, size int64, err error) {
	err = s.writes.update(func(tx kv.Txn) error {
		source, size = "", 0
		candidate := from
		if candidate == "" {
			candidate = firstSource(tx, d, mayRead)
		}
		linked, ok, err := linkOf(tx, candidate, d)
		if err != nil || !ok || !mayRead(candidate) {
			return cmp.Or(err, tx.Err())
		}
		source, size = candidate, linked
		return s.addLink(tx, name, d, size)
	})
	return source, size, err
}

// firstSource returns the first repository that has blob d and that mayRead allows, or "".
func firstSource(tx kv.Txn, d digest.Digest, mayRead func(string) bool) string {
	for name := range tx.Each(usedKey(d, ""), "") {
		if mayRead(name) {
			return name
		}
	}
	return ""
}

// unlink removes blob d from the named repository. If tombstone is set, it leaves a deletion marker, so that the
// registry does not serve the same blob from the repository's published images instead. ok reports whether the
// repository had d.
func (s *repoStore) unlink(name string, d digest.Digest, tombstone bool) (ok bool, err error) {
	err = s.writes.free(func(tx kv.Txn) error {
		if ok, err = has(tx, linkKey(name, d)); err != nil || (!ok && !tombstone) {
			return err
		}
		errs := []error{tx.Delete(linkKey(name, d)), tx.Delete(usedKey(d, name))}
		if tombstone {
			errs = append(errs, s.addTombstone(tx, name, tombstoneBlob, d.String()))
		}
		return errors.Join(errs...)
	})
	return ok, err
}

func (s *repoStore) addTombstone(tx kv.Txn, name, kind, what string) error {
	return tx.Set(tombstoneKey(name, kind, what), s.now().UTC().AppendFormat(nil, time.RFC3339))
}

// exists reports whether the named repository exists.
func (s *repoStore) exists(name string) (ok bool, err error) {
	err = s.bucket.View(func(tx kv.Txn) error {
		ok, err = s.existsTx(tx, name)
		return err
	})
	return ok, err
}

// listAfter returns a sortedLister for the keys under prefix.
func (s *repoStore) listAfter(prefix string) sortedLister {
	return func(last string, limit int) (names []string, err error) {
		from := ""
		if last != "" {
			from = last + "\x00" // the smallest key after last
		}
		err = s.bucket.View(func(tx kv.Txn) error {
			for name := range kv.Keys(tx, prefix, from) {
				if len(names) == limit {
					break
				}
				names = append(names, name)
			}
			return tx.Err()
		})
		return names, err
	}
}

// referrers returns up to n manifests that refer to subject and sort after last, optionally filtered by artifact type.
func (s *repoStore) referrers(name string, subject digest.Digest, last string, n int, artifactType string) (all []manifestInfo, more bool, err error) {
	from := ""
	if last != "" {
		from = last + "\x00"
	}
	err = s.bucket.View(func(tx kv.Txn) error {
		for key := range tx.Each(referrersOf(name, subject), from) {
			m := manifestInfo{digest: digest.Digest(key)}
			ok, err := load(tx, manifestKey(name, m.digest), &m.manifestRecord)
			if err != nil {
				return err
			}
			if !ok || (artifactType != "" && m.ArtifactType != artifactType) {
				continue
			}
			if more = len(all) == n; more {
				break
			}
			all = append(all, m)
		}
		return tx.Err()
	})
	return all, more, err
}

// origins is the [access.Lookup] for pushed blobs and manifests.
func (s *repoStore) origins(_ context.Context, name string, d digest.Digest) []access.Origin {
	_, ok, _, err := s.linked(name, d)
	if !ok {
		_, ok, _, err = s.manifest(name, reference{digest: d})
	}
	if !ok || err != nil {
		return nil
	}
	return []access.Origin{pushOrigin(name)}
}

func pushOrigin(name string) access.Origin {
	return access.Origin{Source: access.FromPush, Repository: name}
}
