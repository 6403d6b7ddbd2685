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
	// maxEntriesPerAuthor limits how many of an author's discussion log entries are read per repository. The newest
	// are used.
	maxEntriesPerAuthor = 5000
	// maxThreads limits the public threads shown per repository, and maxTexts the messages shown per thread. The
	// newest are kept.
	maxThreads, maxTexts = 500, 200
)

// Ranks say why a message is visible on this node. Lower ranks have priority.
const (
	rankOwn = iota
	rankTrusted
	rankPublic
	rankUntrusted // from an untrusted author; shown only in the owner's inbox
)

// message is a discussion entry in an author's log. It either refers to a separately stored message body, or records
// an action such as closing a thread.
type message struct {
	ledger.Talk
	at  store.EntryAt
	key string // the message's log position, in the string form by which replies refer to it
	id  string
	// root is the position of the thread's first message. parent is that of the answered message, if there is one.
	root, parent store.EntryAt
	rank         int
	// published is set if the message is visible to everyone.
	published bool
	// takenBack holds the digests of the message bodies that this log entry retracts. It is set only for the user's
	// own entries.
	takenBack []digest.Digest
}

func newMessage(said ledger.Talk, at store.EntryAt) *message {
	key := ledger.TalkPlace(at.Author, at.Index)
	x := &message{Talk: said, at: at, key: key, id: idOf(key), root: at}
	if author, index, ok := ledger.ParseTalkPlace(said.Thread); ok {
		x.root = store.EntryAt{Author: author, Index: index}
	}
	if author, index, ok := ledger.ParseTalkPlace(said.Reply); ok {
		x.parent = store.EntryAt{Author: author, Index: index}
	}
	return x
}

type thread struct {
	rootKey        string // log position of the thread's first message, which this node may lack
	id             string
	messages       []*message
	began          time.Time // time of the first message, for sorting; zero if over a day in the future
	closed, hidden bool
}

// board holds the discussion threads about one repository that are visible on this node.
type board struct {
	repo     string
	byAuthor map[ledger.AuthorID][]*message // cached entries of the authors read so far
	writers  map[ledger.AuthorID]bool       // everyone who has posted about the repository; nil until needed
	threads  []*thread                      // the visible discussion threads, newest first
	off      bool
	redirect string
	isStale  bool
}

// idOf derives the user-visible id of a message, and of the thread that it starts, from place, the message's position
// in its author's log.
func idOf(place string) string {
	sum := sha256.Sum256([]byte(place))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:10]))
}

// applyEvents marks a repository's cached discussion threads as stale if new log entries, or a change in whom the user
// trusts, affect them. The caller holds mu.
func (t *Talk) applyEvents() {
	t.eventsMu.Lock()
	events := t.events
	t.events = nil
	t.eventsMu.Unlock()
	if circle := t.deps.Circle(); !slices.Equal(circle, t.circle) {
		t.circle = circle
		t.invalidateBoards()
	}
	for _, h := range events {
		if h.repo != "" && !t.flags.has(aboutKey+h.repo) && (h.at.Author == t.deps.Me.ID || t.isMine(h.repo)) {
			t.track(h.repo)
		}
		for _, b := range t.boards.matching(h.repo) {
			owner, _ := ownerOf(b.repo)
			_, wasRead := b.byAuthor[h.at.Author]
			t.updateMessages(b, h)
			if wasRead || (h.repo != "" && owner == t.deps.Me.ID) {
				b.isStale, t.inbox = true, nil
			}
		}
	}
}

// invalidateBoards marks the cached discussion threads of all repositories as stale. The caller holds mu.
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
		t.log.Warn("cannot track the questions about a repository", "repo", repo, "err", err)
	}
	t.inbox = nil
}

// board returns the up-to-date discussion threads about repo. The caller holds mu and has called applyEvents.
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

// activeMessages returns the text messages among all, one author's discussion entries about a repository. It omits
// retracted messages. Unless the author owns the repository (isOwner), it also omits those beyond maxPerDay a day.
func activeMessages(all []*message, isOwner bool) (texts []*message) {
	gone, ofDay := map[uint64]bool{}, map[int64]int{}
	for _, x := range all {
		for _, index := range x.Entries {
			gone[index] = gone[index] || (x.Act == ledger.TalkTakeBack && index < x.at.Index)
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

// moderation holds the repository owner's decisions about one thread.
type moderation struct {
	closed, hidden bool
	answered       map[ledger.AuthorID]uint64 // log index of each writer's last message answered by the repo's owner
}

// applyModeration replays said, the repository owner's discussion entries, and records in b whether the repository
// accepts questions. It returns each thread's moderation state, keyed by the log position of its first message. A new
// message by the owner reopens a closed or hidden thread.
func (b *board) applyModeration(said []*message) map[string]*moderation {
	all, stands := map[string]*moderation{}, map[*message]bool{}
	for _, x := range activeMessages(said, true) {
		stands[x] = true
	}
	b.off, b.redirect = false, ""
	for _, x := range said {
		place := cmp.Or(x.Thread, x.key)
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
			for _, at := range []store.EntryAt{x.root, x.parent} {
				if at.Author != "" && at != x.at {
					d.answered[at.Author] = max(d.answered[at.Author], at.Index)
				}
			}
		}
	}
	return all
}

// participants returns the authors whose logs are searched for messages about b's repository: its owner, the user,
// trusted people, and anyone whom the owner has answered. If the user owns the repository, it includes everyone who
// has written about it. decided holds each thread's moderation state, which records the owner's answers.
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
	writers, err := t.writersOf(b)
	maps.Copy(all, writers)
	return all, err
}

func (t *Talk) readBoard(b *board) error {
	owner, _ := ownerOf(b.repo)
	byOwner, err := t.messagesBy(b, owner)
	if err != nil {
		return err
	}
	decided := b.applyModeration(byOwner)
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
			place := cmp.Or(x.Thread, x.key)
			d := cmp.Or(decided[place], &moderation{})
			if !t.rank(b, x, d) {
				continue
			}
			if threads[place] == nil {
				threads[place] = &thread{rootKey: place, closed: d.closed, hidden: d.hidden}
			}
			threads[place].messages = append(threads[place].messages, x)
		}
	}
	for place, th := range threads {
		if first := b.cachedMessage(th.messages[0].root); first != nil && first.Thread+first.Act == "" {
			th.id = first.id
		} else { // a reply to another repository's message must not take over its id
			th.id = idOf(b.repo + " " + place)
		}
	}
	b.threads = sortMessages(slices.Collect(maps.Values(threads)), t.deps.Clock.Now())
	return nil
}

// rank reports whether message x is visible on this node, given the owner's moderation d of its thread.
// It sets x.rank to the reason why x is visible, and x.published to whether everyone can see it.
func (t *Talk) rank(b *board, x *message, d *moderation) bool {
	owner, _ := ownerOf(b.repo)
	asker := x.root.Author
	_, isFriend := slices.BinarySearch(t.circle, x.at.Author)
	isAnswered := x.at.Author == owner || x.at.Index <= d.answered[x.at.Author]
	switch x.published = isAnswered && !d.hidden; {
	case x.at.Author == t.deps.Me.ID:
		x.rank = rankOwn
	case isFriend:
		x.rank = rankTrusted
	case x.published, isAnswered && (owner == t.deps.Me.ID || asker == t.deps.Me.ID):
		x.rank = rankPublic
	case owner == t.deps.Me.ID && !d.closed && !d.hidden && ((!b.off && b.redirect == "") || len(d.answered) > 0 || t.public.Has(x.Text)):
		x.rank = rankUntrusted
	default:
		return false
	}
	return true
}

// sortMessages sorts threads newest first, and their messages by claimed time. A reply always follows its parent,
// regardless of clocks. Replies with a missing parent or in a cycle are placed by time.
func sortMessages(threads []*thread, now time.Time) []*thread {
	for _, th := range threads {
		slices.SortFunc(th.messages, func(a, b *message) int {
			return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.at.Author, b.at.Author), cmp.Compare(a.at.Index, b.at.Index))
		})
		byPlace, sorted := map[string]*message{}, make([]*message, 0, len(th.messages))
		for _, x := range th.messages {
			byPlace[x.key] = x
		}
		add := func(x *message) {
			var chain []*message
			for ; x != nil && byPlace[x.key] != nil; x = byPlace[x.Reply] {
				delete(byPlace, x.key)
				chain = append(chain, x)
			}
			slices.Reverse(chain)
			sorted = append(sorted, chain...)
		}
		add(byPlace[th.rootKey])
		for _, x := range th.messages {
			add(x)
		}
		if th.messages, th.began = sorted, sorted[0].At; th.began.After(now.Add(24 * time.Hour)) {
			th.began = time.Time{} // a future date must not pin a thread to the top
		}
	}
	slices.SortFunc(threads, func(a, b *thread) int {
		return cmp.Or(b.began.Compare(a.began), cmp.Compare(b.rootKey, a.rootKey))
	})
	return threads
}
