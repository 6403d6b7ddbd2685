package notify

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/query/views"
)

// count adds an event to its repository's statistics. key is the hash by which the event is deduplicated.
func (b *batch) count(it item, key string) error {
	e := it.event
	r, err := b.repositoryOf(it)
	if err != nil {
		return err
	}
	switch e.Action {
	case views.ActionDelete:
		return b.countDelete(r, e)
	case views.ActionMount:
		r.Mounts++
		return nil
	case views.ActionPush:
		return b.countPush(r, e)
	}
	return b.countPull(r, it, key)
}

// repository returns a repository's record, creating it if needed. It returns errFull at the repository limit.
func (b *batch) repository(name string) (*repoRecord, error) {
	r, found, err := b.repos.get(b.tx, name)
	if err != nil || (found && r.Name != "") {
		return r, err
	}
	if b.meta.Repos >= b.s.cfg.Repositories {
		delete(b.repos.vals, name)
		return nil, errFull
	}
	b.meta.Repos++
	b.size += 1024
	r.Name = name
	return r, nil
}

func (b *batch) day(r *repoRecord, t time.Time) (*dayRecord, error) {
	d, found, err := b.days.get(b.tx, repoSubkey(r.Name, day(t)))
	if err == nil && !found {
		b.size += 512
		d.Day = day(t)
		b.full[r.Name] = true
	}
	return d, err
}

func (b *batch) tag(r *repoRecord, name string) (*tagRecord, error) {
	t, found, err := b.tags.get(b.tx, repoSubkey(r.Name, name))
	if err == nil && !found {
		b.size += 768
		t.Tag = name
		r.Tags++
		b.full[r.Name] = b.full[r.Name] || needsTrim(r.Tags, b.s.cfg.Tags)
	}
	return t, err
}

// actor adds pushes and pulls, made at time t, to the named user's statistics in the repository r. It does nothing for
// an empty name.
func (b *batch) actor(r *repoRecord, name string, t time.Time, pushes, pulls int64) error {
	if name == "" {
		return nil
	}
	a, found, err := b.actors.get(b.tx, repoSubkey(r.Name, name))
	if err != nil {
		return err
	}
	if !found {
		b.size += 1024
		a.Name = name
		r.Actors++
		b.full[r.Name] = b.full[r.Name] || needsTrim(r.Actors, b.s.cfg.Actors)
	}
	a.Pushes, a.Pulls = a.Pushes+pushes, max(a.Pulls+pulls, 0)
	setIfEarlier(&a.First, t)
	setIfLater(&a.Last, t)
	return nil
}

func (b *batch) countPush(r *repoRecord, e Event) error {
	d, err := b.day(r, e.Timestamp)
	if err != nil {
		return err
	}
	if e.Target.kind() == kindBlob {
		r.BytesPushed += e.Target.size()
		d.BytesPushed += e.Target.size()
		return nil
	}
	name := e.Target.tag()
	if name == "" {
		r.Untagged++ // such as the platform manifests pushed before an index
		return nil
	}
	r.Pushes++
	d.Pushes++
	setIfEarlier(&r.FirstPush, e.Timestamp)
	setIfLater(&r.LastPush, e.Timestamp)
	t, err := b.tag(r, name)
	if err != nil {
		return err
	}
	t.Pushes++
	if !e.Timestamp.Before(t.LastPush) {
		t.LastPush, t.Digest = e.Timestamp, e.Target.Digest
	}
	return b.actor(r, e.Actor.Name, e.Timestamp, 1, 0)
}

func (b *batch) countPull(r *repoRecord, it item, key string) error {
	e := it.event
	head := isHead(e)
	if e.Target.kind() == kindBlob {
		if head {
			return nil
		}
		d, err := b.day(r, e.Timestamp)
		if err != nil {
			return err
		}
		r.BytesPulled += e.Target.size()
		d.BytesPulled += e.Target.size()
		return nil
	}
	a := manifestRequest{
		Time: e.Timestamp, ID: key[:12], Kind: e.Target.kind(), Head: head,
		Digest: e.Target.Digest, Tag: e.Target.tag(), Actor: e.Actor.Name,
	}
	if a.Kind == kindIndex {
		a.Kids = childKeys(e.Target.References)
	}
	changes, err := b.addRequest(repoSubkey(r.Name, clientKey(e)), a, it.own)
	if err != nil {
		return err
	}
	if !head {
		setIfEarlier(&r.FirstPull, e.Timestamp)
		setIfLater(&r.LastPull, e.Timestamp)
	}
	for _, c := range changes {
		if err := b.adjustPulls(r, c); err != nil {
			return err
		}
	}
	return nil
}

// addRequest adds the manifest request a to the recent requests of the client identified by key. These requests are
// grouped into pulls, and addRequest returns the resulting changes to the pull count. inOrder is set for the local
// registry, whose events arrive in order.
func (b *batch) addRequest(key string, a manifestRequest, inOrder bool) ([]pullDelta, error) {
	_, seen := b.windows.vals[key]
	w, found, err := b.windows.get(b.tx, key)
	if err != nil {
		return nil, err
	}
	if !seen {
		b.queued[key] = w.queueTime()
		b.size += 512 + 384*len(w.Asks)
	}
	had := len(w.Asks)
	changes := w.add(a)
	if inOrder {
		w.compact()
	}
	b.size += 384 * max(len(w.Asks)-had, 0)
	if !found {
		b.meta.Windows++
	}
	return changes, nil
}

// queueWindows updates the eviction queue for each client whose list of recent requests (its window) changed in this
// batch. Moving a client in the queue costs two writes, so each moves at most once per requeueAfter.
func (b *batch) queueWindows() error {
	for key, was := range b.queued {
		w := b.windows.vals[key]
		if now := w.newest(); !was.IsZero() && now.Sub(was).Abs() < requeueAfter {
			w.Queued = was
		} else {
			w.Queued = now
			if err := b.tx.Set(windowQueue+windowQueueKey(now, key), nil); err != nil {
				return fmt.Errorf("writing a client: %w", err)
			}
			if was.IsZero() {
				continue
			}
			if err := b.tx.Delete(windowQueue + windowQueueKey(was, key)); err != nil {
				return fmt.Errorf("writing a client: %w", err)
			}
		}
	}
	clear(b.queued)
	return nil
}

func windowQueueKey(t time.Time, key string) string {
	return seqKey(uint64(max(t.UnixNano(), 0))) + " " + key
}

// adjustPulls applies c to the pull counts of the repository, day, tag and user.
func (b *batch) adjustPulls(r *repoRecord, c pullDelta) error {
	d, err := b.day(r, c.request.Time)
	if err != nil {
		return err
	}
	r.Pulls = max(r.Pulls+c.delta, 0)
	d.Pulls = max(d.Pulls+c.delta, 0)
	if c.request.As != "" {
		t, err := b.tag(r, c.request.As)
		if err != nil {
			return err
		}
		t.Pulls = max(t.Pulls+c.delta, 0)
		setIfLater(&t.LastPull, c.request.Time)
	}
	return b.actor(r, c.request.Actor, c.request.Time, 0, c.delta)
}

// noteDeletion records the deletion of a manifest. It reports false if e only names a tag that went with a manifest
// whose deletion was counted. Distribution sends these with the ID of the same request, and Harbor and ECR with the
// same digest and time.
func (b *batch) noteDeletion(r *repoRecord, e Event) (isNew bool, err error) {
	cause := cmp.Or(e.Request.ID, e.Target.Digest+e.Timestamp.String())
	key := hashKey("deletion", r.Name, cause)
	switch _, err := b.tx.Get(idPrefix + key); {
	case err == nil:
		return e.Target.Tag == "", nil
	case !errors.Is(err, kv.ErrNotFound):
		return false, fmt.Errorf("reading a deletion: %w", err)
	case e.Target.Digest == "":
		return true, nil
	}
	return true, b.markSeen(key, b.s.cfg.Now())
}

// countDelete counts a deletion and marks the affected tags as deleted. Earlier push and pull counts are kept.
func (b *batch) countDelete(r *repoRecord, e Event) error {
	d, err := b.day(r, e.Timestamp)
	if err != nil {
		return err
	}
	isNew, err := b.noteDeletion(r, e)
	if err != nil {
		return err
	}
	if isNew {
		r.Deletes++
		d.Deletes++
	}
	if e.Target.Tag != "" {
		t, err := b.tag(r, e.Target.Tag)
		if err != nil {
			return err
		}
		setIfLater(&t.Deleted, e.Timestamp)
		return nil
	}
	if e.Target.Digest == "" {
		setIfLater(&r.Deleted, e.Timestamp)
	}
	if err := b.tags.flush(b.tx); err != nil { // so that Each sees the changed tags
		return err
	}
	var gone []string
	for name, value := range b.tx.Each(tagPrefix+repoSubkey(r.Name, ""), "") {
		if e.Target.Digest == "" || strings.Contains(string(value), e.Target.Digest) {
			gone = append(gone, name)
		}
	}
	if err := b.tx.Err(); err != nil {
		return err
	}
	for _, name := range gone {
		t, err := b.tag(r, name)
		if err != nil {
			return err
		}
		b.size += 512
		if (e.Target.Digest == "" || t.Digest == e.Target.Digest) && !t.LastPush.After(e.Timestamp) {
			setIfLater(&t.Deleted, e.Timestamp)
		}
	}
	return nil
}
