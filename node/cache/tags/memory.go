package tags

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// answerKey is the key prefix of what registries last said, in the bucket store.Upstream. Unlike the records under
// TagKey, these outlive the images.
//
//	answer/quay.io/org/app:1.0       -> the tag's newest image, and any later refusal
//	answer/quay.io/org/app@sha256:…  -> the refusal of an image that a policy forbids
//	answer/quay.io/org/app           -> a public tag, or the refusal of the whole repository
//	answer/quay.io                   -> since when the registry rejects all tokens
const answerKey = "answer/"

const (
	// maxAnswers limits the answers about names that had an image. The others have their own limit, so that requests
	// for names that never existed displace nothing of value.
	maxAnswers, maxEmptyAnswers = 30_000, 5_000
	// maxAnswersPerWrite is how many answers fit in one transaction.
	maxAnswersPerWrite = 200
)

// A refusal is a registry's negative answer.
type refusal struct {
	At      time.Time     `json:"at"`
	Missing bool          `json:"missing,omitempty"` // the tag does not exist
	Reason  string        `json:"reason,omitempty"`  // the registry's words, if the request had no credentials
	Shared  bool          `json:"shared,omitempty"`  // members may rely on it
	Slack   time.Duration `json:"slack,omitempty"`   // see clock.go
}

func (r *refusal) err() error {
	err := api.ErrRegistryDenied
	if r.Missing {
		err = api.ErrRegistryNotFound
	} else if r.Reason != "" {
		err = fmt.Errorf("%w (%s)", err, r.Reason)
	}
	at := r.At.UTC().Format(time.RFC3339)
	return api.UpstreamError(fmt.Errorf("%w; that was its answer of %s, and now it does not answer", err, at))
}

// An answer is what a registry last said about a tag, an image, a repository or itself (see answerKey). It holds the
// newest image, and separate refusals according to who was refused. The values behind its pointers are never modified,
// so an answer can be copied and compared with ==.
type answer struct {
	Image     *pulled.TagRecord `json:"image,omitempty"`
	Node      *refusal          `json:"node,omitempty"`      // to this node, with its login if it has one
	Anonymous *refusal          `json:"anonymous,omitempty"` // to this node without a login
	Heard     *refusal          `json:"heard,omitempty"`     // to a member
	Ban       *refusal          `json:"ban,omitempty"`       // see bans.go
	Withdrawn *refusal          `json:"withdrawn,omitempty"` // to outsiders; see outsiders.go
	History   tagHistory        `json:"history,omitzero"`
	PublicTag string            `json:"public_tag,omitempty"`
	Rejecting time.Time         `json:"rejecting,omitzero"`

	isAhead bool // it was dated in the future when the node started
}

func decodeAnswer(b []byte) (a answer, err error) {
	err = json.Unmarshal(b, &a)
	if err == nil && a.Image != nil {
		err = image.CheckDescriptor(a.Image.Root)
	}
	if err == nil && a.History.Before != nil {
		err = image.CheckDescriptor(a.History.Before.Root)
	}
	return a, err
}

// time returns when the newest part of a was said.
func (a answer) time() time.Time {
	all := []time.Time{a.Rejecting}
	if a.Image != nil {
		all = append(all, a.Image.Checked)
	}
	for _, r := range []*refusal{a.Node, a.Anonymous, a.Heard, a.Ban} {
		if r != nil {
			all = append(all, r.At)
		}
	}
	return slices.MaxFunc(all, time.Time.Compare)
}

// refusalFor returns the refusal that stands for requests with or without the node's login, or nil.
func (a answer) refusalFor(withLogin bool) (newest *refusal) {
	all := []*refusal{a.Node}
	isMissingForMember := a.Heard != nil && a.Heard.Missing
	hasPrivateImage := a.Image != nil && !a.Image.Anonymous
	if !withLogin {
		all = append(all, a.Anonymous, a.Heard)
	} else if isMissingForMember && !hasPrivateImage {
		all = append(all, a.Heard) // for a private tag, it would only show that the member has no login
	}
	for _, r := range all {
		if r != nil && (newest == nil || r.At.After(newest.At)) {
			newest = r
		}
	}
	return newest
}

// isEmpty reports whether a says nothing.
func (a answer) isEmpty() bool { return a == answer{} }

// mayRevertTo reports whether it is harmless if a power cut turns a, the answer about name, back into last. Such a
// change need not be synced at once. Losing a new tag, or the confirmation of a known one, is harmless. Losing a tag's
// move to another image, or a refusal, is not.
func (a answer) mayRevertTo(last answer, name string) bool {
	isRepository := !strings.Contains(path.Base(name), ":") // its image is that of any tag
	isNew := last.Image == nil
	isHarmlessUpdate := !isNew && a.Image != nil && (isRepository || a.Image.Confirms(*last.Image))
	if isNew || isHarmlessUpdate {
		last.Image = a.Image
		last.History = a.History
		last.PublicTag = a.PublicTag
	}
	return a == last
}

// mergeImage makes rec the image of a, unless a already has a newer answer. It reports whether it did.
func (a *answer) mergeImage(rec pulled.TagRecord, now time.Time) (isNewest bool) {
	a.updateWithdrawn(rec, now)
	switch last := a.Image; {
	case last == nil, rec.Checked.After(last.Checked.Add(last.Slack)):
		isNewest = true
	case rec.FromMember != "":
	case !isBetween(rec.Checked, last.Checked, now):
		isNewest = true
	case rec.Root.Digest == last.Root.Digest:
		isNewest = true
		rec.Checked = last.Checked
	}
	if isNewest {
		before := a.registryAnswer()
		if a.refusalFor(false) != nil {
			before = nil // the registry has withdrawn it
		}
		a.Image = &rec
		a.History = tagHistory{}
		a.keepForOutsiders(before)
	} else if !rec.FromMirror {
		a.keepForOutsiders(&rec)
	}
	return isNewest
}

// isBetween reports whether t is after sentAt, but not after now. Callers use it to find out whether a remembered
// answer is newer than a request. A time in the future comes from a wrong clock, and must not outrank what the registry
// says now.
func isBetween(sentAt, t, now time.Time) bool { return t.After(sentAt) && !t.After(now) }

// hearImage records an image that a member has reported, if it is newer than a's. That clears older deletions, and
// older refusals heard from members. A refusal that this node got itself stays until the registry lifts it, because the
// member may have another login.
func (a *answer) hearImage(rec pulled.TagRecord, now time.Time) {
	isNewer := a.mergeImage(rec, now)
	if !isNewer {
		return
	}
	for _, r := range []**refusal{&a.Node, &a.Anonymous, &a.Heard} {
		if *r == nil {
			continue
		}
		isOlder := (*r).At.Add((*r).Slack).Before(rec.Checked)
		memberMayLift := (*r).Missing || r == &a.Heard
		if isOlder && memberMayLift {
			*r = nil
		}
	}
}

// hearRefusal records a refusal that a member has reported, if it is newer than a's image and other refusals.
func (a *answer) hearRefusal(r refusal) {
	isNewerThanImage := a.Image == nil || r.At.After(a.Image.Checked.Add(a.Image.Slack))
	if r.At.After(a.time()) && isNewerThanImage {
		a.Heard = &r
	}
}

// Answers holds what registries last said. Reads use no disk, and changes that a full disk refuses are saved later.
type Answers struct {
	records   kv.Bucket
	now       func() time.Time
	suspended func() time.Duration
	loaded    time.Time
	log       *slog.Logger
	base      *Answers // in a dry run, it has the answers that byName lacks, and nothing is saved

	mu            sync.Mutex
	byName        map[string]answer
	unsaved       map[string]bool
	urgent        map[string]bool // the unsaved answers that must be synced at once
	offset, slept time.Duration   // the results of clockOffset and suspended at the last step
	pruneAt       int             // the number of answers at which the limits are next applied
}

func newAnswers(records kv.Bucket, now func() time.Time, log *slog.Logger) *Answers {
	m := &Answers{
		records: records, now: now, suspended: clock.Suspended, loaded: time.Now(), log: log,
		byName: map[string]answer{}, unsaved: map[string]bool{}, urgent: map[string]bool{},
	}
	m.offset, m.slept = m.clockOffset(), m.suspended()
	return m
}

// LoadAnswers reads the saved answers.
func LoadAnswers(records kv.Bucket, now func() time.Time, log *slog.Logger) *Answers {
	m := newAnswers(records, now, log)
	err := records.View(func(tx kv.Txn) error {
		for name, b := range tx.Each(answerKey, "") {
			if a, err := decodeAnswer(b); err == nil {
				m.byName[name] = a.afterRestart(now())
				if m.byName[name] != a {
					m.unsaved[name] = true
				}
			}
		}
		return tx.Err()
	})
	if err != nil {
		log.Warn("cannot read the saved answers of registries", "err", err)
	}
	return m
}

func (m *Answers) get(name string) answer {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current(name)
}

// change applies f to the answer about name, and reports whether that changed it. Call save afterwards.
func (m *Answers) change(name string, f func(*answer)) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	a := m.current(name)
	f(&a)
	if a == m.byName[name] {
		return false
	}
	if !a.mayRevertTo(m.byName[name], name) {
		m.urgent[name] = true
	}
	a.isAhead = a.isAhead && a.time().After(m.now())
	m.byName[name] = a
	m.unsaved[name] = true
	if a.isEmpty() {
		delete(m.byName, name)
	}
	if len(m.byName) > m.pruneAt {
		m.prune()
	}
	return true
}

// prune forgets the oldest answers beyond maxAnswers. Most answers without an image count towards maxEmptyAnswers
// instead, so that they cannot push out the others. The caller holds mu.
func (m *Answers) prune() {
	type entry struct {
		name string
		at   time.Time
	}
	byLimit := map[int][]entry{}
	for name, a := range m.byName {
		limit := maxAnswers
		isBannedBlob := a.Ban != nil && strings.Contains(name, "@")
		if a.Image == nil && a.Rejecting.IsZero() && !isBannedBlob {
			limit = maxEmptyAnswers
		}
		byLimit[limit] = append(byLimit[limit], entry{name, a.time()})
	}
	for limit, all := range byLimit {
		slices.SortFunc(all, func(a, b entry) int { return b.at.Compare(a.at) })
		for _, e := range all[min(len(all), limit):] {
			delete(m.byName, e.name)
			delete(m.urgent, e.name)
			m.unsaved[e.name] = true
			if len(m.unsaved) > 2*maxAnswers {
				delete(m.unsaved, e.name) // the disk has long been full; the next start prunes it again
			}
		}
	}
	m.pruneAt = len(m.byName) + maxEmptyAnswers/10
}

// save writes the changed answers, and runs the functions in also in the first transaction. It waits for the disk only
// if a change is urgent (see mayRevertTo). It only logs errors, because they must not fail a pull.
func (m *Answers) save(also ...func(kv.Txn) error) {
	m.mu.Lock()
	isUrgent := len(m.urgent) > 0
	m.mu.Unlock()
	if isUrgent {
		m.saveSynced(also...)
		return
	}
	m.writeBatches(kv.UpdateUnsynced, false, also) // a concurrent urgent change is saved by its caller
}

func (m *Answers) saveSynced(also ...func(kv.Txn) error) { m.write(kv.Bucket.Update, also...) }

// An updater runs a write transaction. It decides whether the write is synced, and whether it may use the space that
// the database reserves for a full disk, as [kv.MakeRoom] does.
type updater func(kv.Bucket, func(kv.Txn) error) error

// flush writes the answers that a full disk has refused, or whose times were corrected.
func (m *Answers) flush(update updater) {
	m.mu.Lock()
	m.followClock()
	isSaved := len(m.unsaved) == 0
	m.mu.Unlock()
	if !isSaved {
		m.write(update)
	}
}

func (m *Answers) write(update updater, also ...func(kv.Txn) error) {
	m.writeBatches(update, true, also)
}

func (m *Answers) writeBatches(update updater, withUrgent bool, also []func(kv.Txn) error) {
	if m.base != nil {
		return
	}
	for {
		var batch map[string]answer
		err := update(m.records, func(tx kv.Txn) (err error) {
			batch = m.nextBatch(withUrgent)
			for name, a := range batch {
				if a.isEmpty() {
					err = errors.Join(err, tx.Delete(answerKey+name))
				} else {
					err = errors.Join(err, tx.Set(answerKey+name, peers.Encode(a)))
				}
			}
			for _, f := range also {
				err = errors.Join(err, f(tx))
			}
			return err
		})
		if err != nil {
			m.log.Debug("cannot save the answer of a registry", "err", err)
			return
		}
		m.markSaved(batch)
		if len(batch) < maxAnswersPerWrite {
			return
		}
		also = nil
	}
}

func (m *Answers) nextBatch(withUrgent bool) map[string]answer {
	m.mu.Lock()
	defer m.mu.Unlock()
	batch := map[string]answer{}
	for name := range m.unsaved {
		if m.urgent[name] && !withUrgent {
			continue
		}
		batch[name] = m.byName[name]
		if len(batch) == maxAnswersPerWrite {
			break
		}
	}
	return batch
}

func (m *Answers) markSaved(batch map[string]answer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, a := range batch {
		if m.byName[name] == a {
			delete(m.unsaved, name)
			delete(m.urgent, name)
		}
	}
}

// setRejecting records since when ref's registry has rejected all tokens. If a time is already recorded, it stays. The
// zero time clears the record.
func (m *Answers) setRejecting(ref upstream.Ref, since time.Time) {
	isChanged := m.change(access.HostOf(ref), func(a *answer) {
		if since.IsZero() != a.Rejecting.IsZero() {
			a.Rejecting = since.UTC()
		}
	})
	if isChanged {
		m.save()
	}
}

// publicTags returns a tag of each public repository at ref's registry.
func (m *Answers) publicTags(ref upstream.Ref) (tags []upstream.Ref) {
	host := access.HostOf(ref)
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, a := range m.byName {
		if a.PublicTag != "" && a.Anonymous == nil && strings.HasPrefix(name, host+"/") {
			tags = append(tags, upstream.Ref{Host: host, Repo: name[len(host)+1:], Tag: a.PublicTag})
		}
	}
	return tags
}
