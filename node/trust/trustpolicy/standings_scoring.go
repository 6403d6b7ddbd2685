package trustpolicy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation/runs"
)

// selfName is the name under which the user is listed among the people whose image ratings count.
const selfName = authorlog.SelfAuthor

// reportTTL is how long a run report counts towards an image's reputation score. A run report is a signed statement of
// how many days an image ran and failed.
const reportTTL = 13 * ledger.ReportDays * 24 * time.Hour

// journalDays is how many days of local runs count. It equals the journal's default retention.
const journalDays = 400

// scoreTable is a snapshot of the reputation scores of all images rated by the user or by people whom the user trusts,
// directly or indirectly.
type scoreTable struct {
	fingerprint string // identifies the trusted people for whom the scores were computed
	people      []api.Counted
	circle      []ledger.AuthorID // the authors whose ratings count, sorted
	repos       map[index.Repo]*runs.Standing
	authors     map[ledger.AuthorID]*runs.Standing
}

// matches reports whether the scores in t were computed for exactly the people in trusted.
func (t *scoreTable) matches(trusted *people.Trust) bool {
	return t.fingerprint == trustFingerprint(trusted)
}

func trustFingerprint(trusted *people.Trust) string {
	var b strings.Builder
	for _, p := range trusted.People {
		fmt.Fprintln(&b, p.Name, p.Authors())
	}
	return b.String() + "."
}

// Rescore recomputes the reputation scores of all images, and updates the ranking in the search index.
func (rt *Rater) Rescore() error {
	rt.scoreMu.Lock()
	defer rt.scoreMu.Unlock()
	return rt.rescore()
}

// rescore is Rescore for a caller that holds scoreMu.
func (rt *Rater) rescore() (err error) {
	rt.followed.setStale(false)
	defer func() {
		if err != nil {
			rt.followed.setStale(true)
		}
	}()
	trusted := rt.deps.People()
	c, err := rt.buildCircle(trusted)
	if err != nil {
		return fmt.Errorf("building the trust circle: %w", err)
	}
	w := &scoring{standings: rt, circle: c, trusted: trusted, voices: map[index.Repo]map[string]*opinion{}, ownerships: map[index.Repo]ownership{}}
	if err := w.readAll(); err != nil {
		return fmt.Errorf("reading reports and endorsements: %w", err)
	}
	t := w.table()
	t.fingerprint, t.people = trustFingerprint(trusted), w.countedPeople()
	t.circle = slices.Sorted(maps.Keys(c.owner))
	rt.scores.Store(t)
	ranks := make(map[index.Repo]int, len(t.repos))
	for repo, s := range t.repos {
		ranks[repo] = s.Score
	}
	return rt.deps.Index.Stand(ranks)
}

// scoring holds the working state of one recomputation of all images' reputation scores.
type scoring struct {
	standings  *Rater
	circle     *trustCircle
	trusted    *people.Trust
	voices     map[index.Repo]map[string]*opinion
	ownerships map[index.Repo]ownership
}

// ownership says whether an author currently owns a repository, and since which log entry.
type ownership struct {
	valid bool
	since uint64 // log index at which the author took over the repository; earlier releases do not count
}

func (w *scoring) ownershipOf(repo index.Repo) (ownership, error) {
	if c, ok := w.ownerships[repo]; ok {
		return c, nil
	}
	if repo.Author == "" {
		return ownership{valid: true}, nil // an upstream repository cannot be transferred
	}
	w.standings.followed.watch(repo.Author) // to notice a later transfer
	o, err := w.standings.deps.Ledger.Ownership(repo.Author, repo.Name)
	if err != nil {
		return ownership{}, err
	}
	c := ownership{valid: o.Transferred == "" && !w.standings.deps.Validator.IsFrozen(repo.Author)}
	if o.Accepted != "" {
		c.since = o.Index
	}
	w.ownerships[repo] = c
	return c, nil
}

func (w *scoring) opinion(repo index.Repo, who string) *opinion {
	if w.voices[repo] == nil {
		w.voices[repo] = map[string]*opinion{}
	}
	if w.voices[repo][who] == nil {
		w.voices[repo][who] = newOpinion()
	}
	return w.voices[repo][who]
}

func (w *scoring) readAll() error {
	for who, authors := range w.circle.authors {
		for _, author := range authors {
			s, err := w.standings.statementsOf(author)
			if err == nil {
				err = w.read(who, author, s)
			}
			if err != nil {
				return err
			}
		}
	}
	return w.readJournal()
}

// read adds the run reports and endorsements in s to the inputs for image scores. They come from the log of author,
// who belongs to the person named who. Ratings of that person's own images are skipped.
func (w *scoring) read(who string, author ledger.AuthorID, s *statements) error {
	oldest, now := ledger.ReportFrom(w.standings.deps.Clock.Now().Add(-reportTTL)), w.standings.deps.Clock.Now()
	for _, r := range s.ran {
		repo := index.Repo{Author: r.Author, Name: r.Repo}
		if w.circle.owner[r.Author] == who || r.From.Before(oldest) || r.From.After(now) ||
			(author == w.standings.deps.Me.ID && w.standings.deps.Journal != nil) {
			continue // self-rating, out of date, or covered by the local journal
		}
		c, err := w.ownershipFor(who, repo, r.Digest)
		if err != nil {
			return err
		}
		if c.valid && (r.Release > c.since || repo.Author == "") {
			w.opinion(repo, who).addReport(r)
		}
	}
	for _, e := range s.endorsed {
		if w.circle.owner[e.repo.Author] == who {
			continue
		}
		if by, _, _ := w.trusted.Owner(e.by); e.by != "" && by != who {
			continue // this log only carries someone else's signature
		}
		c, err := w.ownershipFor(who, e.repo, e.image)
		if err != nil {
			return err
		}
		released, err := w.releasedSince(e.repo, e.image, c.since)
		if err != nil {
			return err
		}
		if c.valid && released {
			w.opinion(e.repo, who).endorsed = true
		}
	}
	return nil
}

// ownershipFor decides whether a rating of image by the person who counts for repo. For an author's repository, it
// returns whether and since when the author owns it. For another registry's repository, the result is valid unless the
// person is rating their own image.
func (w *scoring) ownershipFor(who string, repo index.Repo, image digest.Digest) (ownership, error) {
	if repo.Author == "" {
		own, err := w.isOwn(who, image)
		return ownership{valid: !own}, err
	}
	return w.ownershipOf(repo)
}

// releasedSince reports whether repo's author released image after entry since. It is always true if since is 0.
func (w *scoring) releasedSince(repo index.Repo, image digest.Digest, since uint64) (bool, error) {
	if since == 0 {
		return true, nil
	}
	places, err := w.standings.deps.Store.ReleasesOfDigest(image)
	return slices.ContainsFunc(places, func(at store.ReleaseAt) bool { return at.Author == repo.Author && at.Index > since }), err
}

// readJournal adds the history of container runs on the user's machines to the inputs for image scores. Runs of the
// user's own images count too.
func (w *scoring) readJournal() error {
	if w.standings.deps.Journal == nil {
		return nil
	}
	journal, today := w.standings.deps.Journal, w.standings.deps.Clock.Now().UTC().Truncate(24*time.Hour)
	credited := map[digest.Digest]*opinion{}
	unread := 0 // days of the credited images
	for image := range journal.Ran(time.Time{}, today.AddDate(0, 0, 1)) {
		repo, _, err := w.standings.ranAs(image)
		if err != nil {
			return err
		}
		c := ownership{}
		if repo.Name != "" {
			if c, err = w.ownershipOf(repo); err != nil {
				return err
			}
		}
		if c.valid {
			days := journal.OwnDays(image)
			credited[image] = w.opinion(repo, selfName)
			unread += days.Clean + days.Bad
		}
	}
	for ago := 0; ago < journalDays && unread > 0; ago++ {
		day := today.AddDate(0, 0, -ago)
		for image, days := range journal.Ran(day, day.AddDate(0, 0, 1)) {
			if o := credited[image]; o != nil {
				o.addDay(day, days.Bad > 0)
				unread--
			}
		}
	}
	return nil
}

// ranAs returns the repository whose score gets the credit for local runs of image, and the log index of the image's
// last release there. Anyone can release the same bytes, so several repositories may qualify.
//
// It prefers the repository of another registry under whose name the image ran, if someone shares the image under that
// name. Next comes a trusted author's repository, and last the repository that was the only one with the image when
// first checked. repo is zero if none of these exists.
func (rt *Rater) ranAs(image digest.Digest) (repo index.Repo, release uint64, err error) {
	if repo, err = rt.ranAsThirdParty(image); err != nil || repo.Name != "" {
		return repo, 0, err
	}
	places, err := rt.deps.Store.ReleasesOfDigest(image)
	if err != nil || len(places) == 0 {
		return repo, 0, err
	}
	all := map[index.Repo]uint64{}
	for _, at := range places {
		e, why, err := rt.deps.Catalog.EntryAt(store.EntryAt(at))
		if err != nil || why != "" || e.Release == nil {
			continue // revoked, or part of an abandoned history
		}
		r := index.Repo{Author: at.Author, Name: e.Release.Repo}
		all[r] = max(all[r], at.Index)
	}
	var ofFriends []index.Repo
	for r := range all {
		if trusted, err := rt.deps.Catalog.Trusts(r.Author); err == nil && trusted {
			ofFriends = append(ofFriends, r)
		}
	}
	if len(ofFriends) > 0 {
		repo = slices.MinFunc(ofFriends, func(a, b index.Repo) int {
			return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(a.Name, b.Name))
		})
		return repo, all[repo], nil
	}
	key := "ran/" + string(image)
	was, err := rt.loadAttribution(key)
	author, name, _ := strings.Cut(was, "/")
	repo = index.Repo{Author: ledger.AuthorID(author), Name: name}
	if !errors.Is(err, kv.ErrNotFound) || len(all) != 1 {
		return repo, all[repo], ignore(err, kv.ErrNotFound)
	}
	for r := range all {
		repo = r
	}
	rt.saveAttribution(key, string(repo.Author)+"/"+repo.Name)
	return repo, all[repo], nil
}

// loadAttribution returns the saved name of the repository whose score gets the credit for local runs of an image, or
// kv.ErrNotFound. key is "ran/" or "named/" followed by the image's digest.
func (rt *Rater) loadAttribution(key string) (value string, err error) {
	err = rt.deps.Store.Standing().View(func(txn kv.Txn) error {
		b, err := txn.Get(key)
		value = string(b)
		return err
	})
	return value, err
}

func (rt *Rater) saveAttribution(key, value string) {
	if err := rt.deps.Store.Standing().Update(func(txn kv.Txn) error { return txn.Set(key, []byte(value)) }); err != nil {
		rt.log.Debug("cannot save the repository of an image that ran", "key", key, "err", err) // for example, on a full disk
	}
}

func ignore(err, known error) error {
	if errors.Is(err, known) {
		return nil
	}
	return err
}

// table aggregates the collected image ratings into reputation scores per repository and per author.
func (w *scoring) table() *scoreTable {
	t := &scoreTable{repos: map[index.Repo]*runs.Standing{}, authors: map[ledger.AuthorID]*runs.Standing{}}
	whole := map[ledger.AuthorID]map[string]*runs.Voice{}
	for repo, opinions := range w.voices {
		voices := map[string]*runs.Voice{}
		for who, o := range opinions {
			voices[who] = new(o.voice())
		}
		if s := w.sum(repo.Author, voices); s.People > 0 {
			t.repos[repo] = s
		}
		if repo.Author == "" {
			continue // upstream images have no author standing
		}
		if whole[repo.Author] == nil {
			whole[repo.Author] = map[string]*runs.Voice{}
		}
		for who, v := range voices {
			all := whole[repo.Author][who]
			if all == nil {
				all = &runs.Voice{}
				whole[repo.Author][who] = all
			}
			all.Days, all.Endorsed = all.Days.Add(v.Days), all.Endorsed || v.Endorsed
		}
	}
	for author, voices := range whole {
		if s := w.sum(author, voices); s.People > 0 {
			t.authors[author] = s
		}
	}
	return t
}

// sum combines voices, each person's ratings of images that author published, into one reputation score.
func (w *scoring) sum(author ledger.AuthorID, voices map[string]*runs.Voice) *runs.Standing {
	publisher := w.circle.owner[author]
	weights := w.circle.weightsFor(publisher)
	s := &runs.Standing{}
	var all []runs.Voice
	for _, who := range slices.Sorted(maps.Keys(voices)) { // sorted, because floating-point sums depend on the order
		v := *voices[who]
		if v.Weight = weights[who]; v.Weight == 0 {
			continue
		}
		all = append(all, v)
		said := runs.RanSaid{Who: who, Weight: v.Weight, Days: v.Days, Endorsed: v.Endorsed}
		if id, err := ledger.ParseAuthorID(who); err == nil {
			said.Who, said.VouchedBy = w.standings.deps.Catalog.NameOf(id), w.circle.vouchersOf(who, publisher)
		}
		s.Said = append(s.Said, said)
	}
	slices.SortStableFunc(s.Said, func(a, b runs.RanSaid) int { return cmp.Compare(b.Weight, a.Weight) })
	s.Score, s.People = runs.Score(all...), len(all)
	return s
}

// weightsFor returns how much each person's rating of publisher's images counts. Trust that comes from the publisher
// vouching for someone is ignored. Otherwise publishers could rate their own images through other people.
func (c *trustCircle) weightsFor(publisher string) map[string]float64 {
	if !slices.Contains(c.named, publisher) {
		publisher = ""
	}
	if w, ok := c.weights[publisher]; ok {
		return w
	}
	vouches := maps.Clone(c.vouches)
	delete(vouches, publisher)
	c.weights[publisher] = runs.Weights(c.named, vouches)
	return c.weights[publisher]
}

// vouchersOf returns the trusted people, other than publisher, who vouch for the judgement of the person who.
func (c *trustCircle) vouchersOf(who, publisher string) (all []string) {
	for _, by := range c.named {
		if by != publisher && slices.Contains(c.vouches[by], who) {
			all = append(all, by)
		}
	}
	return all
}
