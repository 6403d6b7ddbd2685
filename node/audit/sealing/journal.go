package sealing

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store"
)

// trusteeCheckInterval is how often the node checks for new public keys of the people who hold shares of the journal's
// encryption key.
const trusteeCheckInterval = time.Minute

// ownJournal caches the master secret that encrypts copies of this node's journal, and the log entry that lists who
// can decrypt them.
type ownJournal struct {
	mu      iolock.Lock
	checked time.Time
	seal    seal
	secret  []byte
}

// seedOf derives, from the journal's master secret, the seed for the holder of key shares with the index trustee. The
// holder derives their share of each day's encryption key from that seed.
func seedOf(secret []byte, trustee int) []byte { return sealed.Derive(secret, "seed", trustee) }
func partOf(seed []byte, day uint32) []byte    { return sealed.Derive(seed, "part", day) }
func dayKey(secret []byte, day uint32) []byte  { return sealed.Derive(secret, "day", day) }

func dayContext(author ledger.AuthorID, day uint32) string { return fmt.Sprint(author, " day ", day) }

// dayLock holds the data with which trustees recover one journal day's encryption key from their key shares. It also
// holds a hash of that key, to verify a key that someone reveals.
type dayLock struct {
	sealed.Lock
	Check []byte `json:"check"`
}

// SealDay returns the key that encrypts copies of one day of this node's journal, and the LockedDay with which the
// holders of key shares can recover that key. day counts UTC days since 1970.
func (s *Sealer) SealDay(ctx context.Context, day uint32) (api.LockedDay, []byte, error) {
	own := &s.journal
	own.mu.Lock()
	defer own.mu.Unlock()
	if own.secret == nil || time.Since(own.checked) > trusteeCheckInterval {
		found, secret, err := s.sealJournal(ctx)
		if err != nil {
			return api.LockedDay{}, nil, err
		}
		own.seal, own.secret, own.checked = found, secret, time.Now()
	}
	var parts [][]byte
	for i := range own.seal.Trustees {
		parts = append(parts, partOf(seedOf(own.secret, i), day))
	}
	key := dayKey(own.secret, day)
	lock, err := json.Marshal(dayLock{sealed.NewLock(key, parts, own.seal.Need, dayContext(s.deps.Me.ID, day)), sealed.Derive(key, "check")})
	return api.LockedDay{JournalDay: api.JournalDay{Seal: own.seal.at.Index, Day: day}, Lock: lock}, key, err
}

// sealsOf returns the entries in author's log that list who can decrypt copies of the author's journal, newest first.
func (s *Sealer) sealsOf(author ledger.AuthorID) (all []seal, err error) {
	err = s.deps.Catalog.EachAttest(sealed.JournalSubject(author), author, func(a *ledger.Attest, index uint64, _ bool) bool {
		if found, ok := sealed.ParseSeal(a); ok && found.IsJournal() {
			all = append(all, seal{found, store.EntryAt{Author: author, Index: index}, a})
		}
		return true
	})
	return all, err
}

// sealJournal returns the log entry that lists who can decrypt copies of this node's journal, and the journal's master
// secret. It signs a new entry if those people or their keys have changed.
func (s *Sealer) sealJournal(ctx context.Context) (seal, []byte, error) {
	trustees, need, err := s.trustees(s.cfg.Journal)
	if err != nil {
		return seal{}, nil, err
	}
	own, err := s.ensureOwnKey(ctx, "")
	if err != nil {
		return seal{}, nil, err
	}
	recipients, err := s.recipients(trustees)
	if err != nil {
		s.refresh(ctx, trustees...)
		if recipients, err = s.recipients(trustees); err != nil {
			return seal{}, nil, err
		}
	}
	all, err := s.sealsOf(s.deps.Me.ID)
	if err != nil {
		return seal{}, nil, err
	}
	if len(all) > 0 && all[0].Need == need && len(all[0].Trustees) == len(trustees) && !slices.ContainsFunc(all[0].Trustees, func(t sealed.Trustee) bool {
		i := slices.Index(trustees, t.Author)
		return i < 0 || recipients[i] != t.Recipient
	}) {
		if secret, err := s.decrypt(all[0].Own); err == nil {
			return all[0], secret, nil
		}
	}
	secret, made := sealed.Random(), sealed.Seal{At: s.deps.Clock.Now().UTC().Truncate(time.Second), Need: need}
	if made.Own, err = sealed.Encrypt(secret, own.Recipient().String()); err == nil {
		err = s.splitKey(&made, trustees, nil, func(i int) []byte { return seedOf(secret, i) })
	}
	if err != nil {
		return seal{}, nil, err
	}
	said, err := s.deps.Signer.AppendStatement(ctx, made.Attest("journal", sealed.JournalSubject(s.deps.Me.ID)),
		api.Way{}, func() (uint64, bool, error) { return 0, false, nil })
	return seal{Seal: made, at: store.EntryAt{Author: s.deps.Me.ID, Index: said.Entry}}, secret, err
}

// OpenDays returns the decryption key for each of the given days of author's journal, or the reason why it is
// unavailable. If a key is missing and fresh is set, it asks peers for new log entries that reveal it.
func (s *Sealer) OpenDays(ctx context.Context, author ledger.AuthorID, days []api.LockedDay, fresh bool) []api.OpenedDay {
	out := s.openDays(ctx, author, days, false)
	if fresh && slices.ContainsFunc(out, func(d api.OpenedDay) bool { return d.Key == nil }) {
		s.refresh(ctx, author)
		out = s.openDays(ctx, author, days, true)
	}
	return out
}

func (s *Sealer) openDays(ctx context.Context, author ledger.AuthorID, days []api.LockedDay, fresh bool) []api.OpenedDay {
	out, bySeal := make([]api.OpenedDay, len(days)), map[uint64]func() (secrets, error){}
	for i, d := range days {
		if bySeal[d.Seal] == nil {
			bySeal[d.Seal] = sync.OnceValues(func() (secrets, error) {
				of, err := s.sealAt(store.EntryAt{Author: author, Index: d.Seal})
				if err != nil {
					return secrets{}, err
				}
				return s.secretsOf(ctx, of, fresh)
			})
		}
		have, err := bySeal[d.Seal]()
		if err == nil {
			out[i].Key, err = have.openDay(d)
		}
		if err != nil {
			out[i].Why = err.Error()
		}
	}
	return out
}

func (sc secrets) openDay(d api.LockedDay) ([]byte, error) {
	var lock dayLock
	if err := json.Unmarshal(d.Lock, &lock); err != nil {
		return nil, fmt.Errorf("%w: the lock of that day is damaged", api.ErrSealed)
	}
	keys, why := sc.candidateKeys(lock.Lock, dayContext(sc.seal.at.Author, d.JournalDay.Day), &d.JournalDay.Day)
	if sc.seal.at.Author == sc.sealer.deps.Me.ID {
		secret, _ := sc.sealer.decrypt(sc.seal.Own) // on error, the derived key fails the check below
		keys = append(keys, candidateKey{dayKey(secret, d.JournalDay.Day), sc.sealer.deps.Me.ID})
	}
	for _, k := range keys {
		if slices.Equal(sealed.Derive(k.key, "check"), lock.Check) {
			return k.key, nil
		}
		why = fmt.Errorf("%w: the key from %s does not open it",
			api.ErrSealed, sc.sealer.deps.Catalog.NameOf(k.from))
	}
	return nil, why
}

// journalDisclosures builds the unsigned log entries that reveal the daily keys of author's journal from since to
// until. If this node is a trustee rather than the author, they reveal only its key shares. There is one entry for
// each of the journal's [sealed.Seal] entries that this node has a secret for. It sets out's time range to the whole
// days covered.
func (s *Sealer) journalDisclosures(ctx context.Context, author ledger.AuthorID, since, until time.Time, out *api.Disclosed) (all []sealed.Disclosure, err error) {
	if until.IsZero() || until.After(s.deps.Clock.Now()) {
		until = s.deps.Clock.Now()
	}
	first, last := journal.DayOf(since), journal.DayOf(until.Add(-1))
	if !since.Before(until) || last-first >= sealed.MaxDays {
		return nil, fmt.Errorf("%w: the time range must start in the past, end after its start, and span at most %d days",
			api.ErrBadRequest, sealed.MaxDays)
	}
	out.Since, out.Until = api.JournalDay{Day: first}.Begins(), api.JournalDay{Day: last + 1}.Begins()
	s.refresh(ctx, author)
	seals, err := s.sealsOf(author)
	if err != nil {
		return nil, err
	}
	if len(seals) == 0 {
		return nil, fmt.Errorf("%w: no sealed journal of %s is known here",
			api.ErrNotFound, s.deps.Catalog.NameOf(author))
	}
	for _, of := range seals {
		d, derive := sealed.Disclosure{Author: author, Entry: of.at.Index, Day: first, Days: last - first + 1, IsPart: author != s.deps.Me.ID}, dayKey
		var secret []byte
		if d.IsPart {
			secret, err = s.ownPart(of)
			derive = partOf
		} else {
			secret, err = s.decrypt(of.Own)
		}
		if err != nil || secret == nil {
			continue
		}
		for day := first; day <= last; day++ {
			d.Secret = append(d.Secret, derive(secret, day)...)
		}
		if all = append(all, d); d.IsPart {
			out.Need = max(out.Need, of.Need)
		}
	}
	switch {
	case all != nil:
		return all, nil
	case err != nil:
		return nil, err
	}
	return nil, fmt.Errorf("%w: you are not a trustee of the journal of %s",
		api.ErrSealed, s.deps.Catalog.NameOf(author))
}
