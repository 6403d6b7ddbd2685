package talk

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// maxEntriesPerAuthor bounds the last entries of one author about one repository that are read.
	maxEntriesPerAuthor = 5000
	// maxThreads bounds the newest threads of a repository that are shown, beside the inbox, and maxTexts the last texts of one.
	maxThreads, maxTexts = 500, 200
)

// Why a text is shown here, the best reason first.
const (
	rankOwn = iota
	rankTrusted
	rankPublic
	rankUntrusted // only in the inbox
)

// message is an entry that names one.
type message struct {
	ledger.Talk
	at   store.EntryAt
	id   string
	rank int
	// published says that everybody sees it.
	published bool
	// takenBack are the texts that the entry takes back, if it is the user's own.
	takenBack []digest.Digest
}

type thread struct {
	rootKey        string // of its first text, which may be unknown here
	id             string
	messages       []*message
	closed, hidden bool
}

// board is the talk about one repository, as far as this node may show it.
type board struct {
	repo     string
	byAuthor map[ledger.AuthorID][]*message // all entries of those whom it was read for
	threads  []*thread                      // the newest first
	off      bool
	redirect string
	isStale  bool
}

// idOf names a text, and the thread that it begins.
func idOf(place string) string {
	sum := sha256.Sum256([]byte(place))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:10]))
}

func (x *message) entryKey() string { return ledger.TalkPlace(x.at.Author, x.at.Index) }

// applyEvents invalidates the boards that new entries or a changed circle affect. The caller holds mu.
func (t *Talk) applyEvents() {
	t.eventsMu.Lock()
	heard := t.events
	t.events = nil
	t.eventsMu.Unlock()
	if circle := t.deps.Circle(); !slices.Equal(circle, t.circle) {
		t.circle = circle
		t.invalidateBoards()
	}
	for _, h := range heard {
		if h.repo != "" && !t.flags.has(aboutKey+h.repo) && (h.author == t.deps.Me.ID || t.isMine(h.repo)) {
			t.track(h.repo)
		}
		for _, b := range t.boards.matching(h.repo) {
			owner, _ := ownerOf(b.repo)
			_, wasRead := b.byAuthor[h.author]
			if delete(b.byAuthor, h.author); wasRead || h.repo != "" && owner == t.deps.Me.ID {
				b.isStale, t.inbox = true, nil
			}
		}
	}
}

// invalidateBoards marks all boards as stale. The caller holds mu.
func (t *Talk) invalidateBoards() {
	for _, b := range t.boards.matching("") {
		b.isStale = true
	}
	t.inbox = nil
	signal(t.wakeSync)
}

// track keeps the threads of repo up to date from now on. The caller holds mu.
func (t *Talk) track(repo string) {
	if t.flags.has(aboutKey + repo) {
		return
	}
	if err := t.flags.set(true, aboutKey, repo); err != nil {
		t.log.Warn("cannot note that a repository has questions", "repo", repo, "err", err)
	}
	t.inbox = nil
}

// board returns the current board of repo. The caller holds mu and has called applyEvents.
func (t *Talk) board(repo string) (*board, error) {
	b := t.boards.get(repo)
	if t.flags.has(aboutKey + repo) {
		t.boards.pin(repo)
	}
	if b.isStale {
		if err := t.readBoard(b); err != nil {
			return nil, err
		}
		b.isStale = false
	}
	return b, nil
}

// messagesBy returns an author's valid entries about a repository, in log order.
func (t *Talk) messagesBy(b *board, author ledger.AuthorID) ([]*message, error) {
	if all, ok := b.byAuthor[author]; ok {
		return all, nil
	}
	var places []store.EntryAt
	err := t.deps.Entries.EachAbout(string(ledger.TalkSubject(b.repo)), author, func(at store.EntryAt) bool {
		places = append(places[max(len(places)+1-maxEntriesPerAuthor, 0):], at)
		return true
	})
	var all []*message
	for _, at := range places {
		e, why, err := t.deps.Catalog.EntryAt(at)
		if err != nil {
			continue // the log was evicted or replaced
		}
		if a, ok := e.Statement.(*ledger.Attest); ok {
			if said, ok := ledger.TalkIn(a); ok && said.Repo == b.repo && (why == "" || said.Act == ledger.TalkTakeBack) {
				x := &message{Talk: said, at: at, id: idOf(ledger.TalkPlace(author, at.Index))}
				x.takenBack = t.ownTextsTakenBack(x)
				all = append(all, x)
			}
		}
	}
	if err == nil {
		b.byAuthor[author] = all
	}
	return all, err
}

// activeMessages are the texts among an author's entries that are not taken back, nor over the limit of their day.
func activeMessages(all []*message, isOwner bool) (texts []*message) {
	gone, ofDay := map[uint64]bool{}, map[int64]int{}
	for _, x := range all {
		for _, index := range x.Entries {
			gone[index] = gone[index] || x.Act == ledger.TalkTakeBack && index < x.at.Index
		}
	}
	for _, x := range all {
		if x.Act != "" {
			continue
		}
		day := x.At.Unix() / 86400
		if ofDay[day]++; !gone[x.at.Index] && (isOwner || ofDay[day] <= maxPerDay) {
			texts = append(texts, x)
		}
	}
	return texts
}

// moderation are those of a repository's author about one thread.
type moderation struct {
	closed, hidden bool
	answered       map[ledger.AuthorID]uint64 // up to which entry she has answered somebody
}

// applyModeration reads what a repository's author has said. A text of hers opens a thread again that she had closed or hidden.
func (b *board) applyModeration(said []*message) map[string]*moderation {
	all, stands := map[string]*moderation{}, map[*message]bool{}
	for _, x := range activeMessages(said, true) {
		stands[x] = true
	}
	b.off, b.redirect = false, ""
	for _, x := range said {
		place := cmp.Or(x.Thread, x.entryKey())
		if all[place] == nil {
			all[place] = &moderation{answered: map[ledger.AuthorID]uint64{}}
		}
		switch d := all[place]; {
		case x.Act == ledger.TalkClose:
			d.closed = true
		case x.Act == ledger.TalkHide:
			d.hidden = true
		case x.Act == ledger.TalkOff, x.Act == ledger.TalkOn, x.Act == ledger.TalkElsewhere:
			b.off, b.redirect = x.Act == ledger.TalkOff, map[bool]string{true: x.URL}[x.Act == ledger.TalkElsewhere]
		case stands[x]:
			d.closed, d.hidden = false, false
			for _, answered := range []string{x.Thread, x.Reply} {
				if author, index, ok := ledger.ParseTalkPlace(answered); ok {
					d.answered[author] = max(d.answered[author], index)
				}
			}
		}
	}
	return all
}

// participants returns the authors whose entries are read. Only the repository's author reads everyone's.
func (t *Talk) participants(b *board, decided map[string]*moderation) (map[ledger.AuthorID]bool, error) {
	owner, _ := ownerOf(b.repo)
	all := map[ledger.AuthorID]bool{owner: true, t.deps.Me.ID: true}
	for _, a := range t.circle {
		all[a] = true
	}
	for _, d := range decided {
		for a := range d.answered {
			all[a] = true
		}
	}
	if !t.isMine(b.repo) {
		return all, nil
	}
	err := t.deps.Entries.EachAbout(string(ledger.TalkSubject(b.repo)), "", func(at store.EntryAt) bool {
		all[at.Author] = true
		return true
	})
	return all, err
}

func (t *Talk) readBoard(b *board) error {
	owner, _ := ownerOf(b.repo)
	hers, err := t.messagesBy(b, owner)
	if err != nil {
		return err
	}
	decided := b.applyModeration(hers)
	speakers, err := t.participants(b, decided)
	if err != nil {
		return err
	}
	threads := map[string]*thread{}
	for author := range speakers {
		said, err := t.messagesBy(b, author)
		if err != nil {
			return err
		}
		if len(said) == 0 || t.flags.has(mutedKey+string(author)) {
			continue
		}
		for _, x := range activeMessages(said, author == owner) {
			place := cmp.Or(x.Thread, x.entryKey())
			d := cmp.Or(decided[place], &moderation{})
			if !t.rank(b, x, place, d) {
				continue
			}
			if threads[place] == nil {
				threads[place] = &thread{rootKey: place, id: idOf(b.repo + " " + place), closed: d.closed, hidden: d.hidden}
			}
			threads[place].messages = append(threads[place].messages, x)
		}
	}
	for place, th := range threads { // anybody can claim to answer a text of another repository, and must not get its id
		author, _, _ := ledger.ParseTalkPlace(place)
		if id := idOf(place); slices.ContainsFunc(b.byAuthor[author], func(x *message) bool { return x.id == id && x.Thread+x.Act == "" }) {
			th.id = id
		}
	}
	b.threads = sortMessages(slices.Collect(maps.Values(threads)), t.deps.Clock.Now())
	return nil
}

// rank says why a text is shown here, and reports whether it is.
func (t *Talk) rank(b *board, x *message, place string, d *moderation) bool {
	owner, _ := ownerOf(b.repo)
	asker, _, _ := ledger.ParseTalkPlace(place)
	_, isFriend := slices.BinarySearch(t.circle, x.at.Author)
	isAnswered := x.at.Author == owner || x.at.Index <= d.answered[x.at.Author]
	switch x.published = isAnswered && !d.hidden; {
	case x.at.Author == t.deps.Me.ID:
		x.rank = rankOwn
	case isFriend:
		x.rank = rankTrusted
	case x.published, isAnswered && (owner == t.deps.Me.ID || asker == t.deps.Me.ID):
		x.rank = rankPublic
	case owner == t.deps.Me.ID && !d.closed && !d.hidden && (!b.off && b.redirect == "" || len(d.answered) > 0 || t.public.Has(x.Text)):
		x.rank = rankUntrusted
	default:
		return false
	}
	return true
}

// sortMessages sorts by the times that authors claim, but puts an answer after what it answers, whatever their clocks say. A reply to
// nothing, to itself or in a circle stays where its time puts it.
func sortMessages(threads []*thread, now time.Time) []*thread {
	began := map[*thread]time.Time{}
	for _, th := range threads {
		slices.SortFunc(th.messages, func(a, b *message) int {
			return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.at.Author, b.at.Author), cmp.Compare(a.at.Index, b.at.Index))
		})
		byPlace, sorted := map[string]*message{}, make([]*message, 0, len(th.messages))
		for _, x := range th.messages {
			byPlace[x.entryKey()] = x
		}
		add := func(x *message) {
			var chain []*message
			for ; x != nil && byPlace[x.entryKey()] != nil; x = byPlace[x.Reply] {
				delete(byPlace, x.entryKey())
				chain = append(chain, x)
			}
			slices.Reverse(chain)
			sorted = append(sorted, chain...)
		}
		add(byPlace[th.rootKey])
		for _, x := range th.messages {
			add(x)
		}
		if th.messages, began[th] = sorted, sorted[0].At; began[th].After(now.Add(24 * time.Hour)) {
			began[th] = time.Time{} // nobody gets the first place that way
		}
	}
	slices.SortFunc(threads, func(a, b *thread) int { return cmp.Or(began[b].Compare(began[a]), cmp.Compare(b.rootKey, a.rootKey)) })
	return threads
}
