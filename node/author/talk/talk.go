// Package talk stores questions and answers about repositories, and decides who sees them. Package ledger defines
// the formats.
//
// A node shows the texts of a repository's author, the texts that the author answered, and the texts of the user's
// circle: trusted people and those whose judgement they recommend. Only the author's node reads anyone else's texts.
// A node downloads, stores and serves only the texts that it shows.
//
// Texts are attachments of the kind "talk" or "talk-private". The bucket store.Storage holds these flags:
//
//	talk/about/AUTHOR-ID/REPO  a repository whose talk is kept up to date here
//	talk/read/ID               a text that the user has read
//	talk/muted/AUTHOR-ID
//	talk/own/DIGEST            a text that was written here; it stays while its entry is only proposed
//	talk/sent/DIGEST           a private text that has arrived
package talk

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/attachments"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxStoredBytes limits the total size of the discussion messages stored on this node.
	maxStoredBytes = 256 << 20
	// maxPerDay limits the messages that an author can post per day about someone else's repository.
	maxPerDay = 20
	// maxUntrusted limits the open questions from untrusted authors in the inbox. The same limit applies separately to
	// their private messages.
	maxUntrusted = 100
)

// Config holds the settings of a [Talk].
type Config struct {
	Home string // the data directory
	// MustKeep returns the texts that stay although no record needs them. It may be nil.
	MustKeep func() (map[digest.Digest]bool, error)
}

// A Talk reads, writes and moderates discussion threads about repositories, and exchanges their messages with peers.
type Talk struct {
	cfg                    Config
	deps                   Deps
	log                    *slog.Logger
	public, private        *attachments.Store
	wakeSync, wakeDelivery chan struct{} // trigger a thread update and a delivery of private messages
	flags                  flagStore
	writeMu                iolock.Lock // makes checking the posting limits and appending a message atomic

	eventsMu sync.Mutex
	events   []logEvent // log changes not yet applied to the cached threads
	changed  chan struct{}
	version  uint64

	mu       iolock.Lock
	boards   *boardCache
	circle   []ledger.AuthorID
	inbox    *inbox                   // cached questions from untrusted authors; nil if stale
	headers  map[digest.Digest]header // cached headers of the message bodies decoded so far
	workBits map[ledger.AuthorID]int  // cached proof-of-work difficulty of each author's first log entry
}

// New returns a Talk with the messages stored in cfg.Home, and subscribes it to new log entries.
func New(cfg Config, deps Deps, log *slog.Logger) (t *Talk, err error) {
	t = &Talk{
		cfg:          cfg,
		deps:         deps,
		log:          log.With("component", "talk"),
		wakeSync:     make(chan struct{}, 1),
		wakeDelivery: make(chan struct{}, 1),
		changed:      make(chan struct{}),
		version:      1,
		boards:       newBoardCache(),
		headers:      map[digest.Digest]header{},
		workBits:     map[ledger.AuthorID]int{},
	}
	network := attachments.Deps{Net: deps.Net, Pause: deps.Pause, Peers: deps.Peers}
	mayServe := func(d digest.Digest) (ok, isOwn bool) { return true, t.flags.has(ownKey + d.String()) }
	public := attachments.Config{Home: cfg.Home, Kind: "talk", Max: ledger.MaxTalkDocument, MayServe: mayServe}
	if t.public, err = attachments.Open(public, network); err == nil {
		t.private, err = attachments.Open(attachments.Config{Home: cfg.Home, Kind: opPrivate}, network)
	}
	if err == nil {
		err = t.flags.load(deps.Store)
	}
	if err != nil {
		return nil, fmt.Errorf("opening questions and answers: %w", err)
	}
	deps.Catalog.Subscribe(t.onEntries)
	return t, nil
}

// Operations returns the handlers for the peer requests that t serves. None of them returns a private message.
func (t *Talk) Operations() []peers.Operation {
	return []peers.Operation{
		t.public.Operation(),
		{Name: opPrivate, MaxAnswer: maxPrivateResponse, Answer: t.handlePrivate},
	}
}

func ownerOf(repo string) (ledger.AuthorID, string) {
	author, name, _ := strings.Cut(repo, "/")
	return ledger.AuthorID(author), name
}

// isMine reports whether this node's author owns repo, or did before a transfer.
func (t *Talk) isMine(repo string) bool {
	owner, name := ownerOf(repo)
	if owner != t.deps.Me.ID {
		return false
	}
	o, _ := t.deps.Ledger.Ownership(owner, name)
	return o.Owned || o.Transferred != ""
}

// A logEvent locates a new log entry that affects discussions: a message about repo or, if repo is "", a revocation or
// key recovery.
type logEvent struct {
	at   store.EntryAt
	repo string
}

// onEntries queues the new log entries that affect discussion threads. It leaves their processing to applyEvents,
// because it is called while a log is locked.
func (t *Talk) onEntries(entries []*ledger.Entry) {
	var all []logEvent
	for _, e := range entries {
		at := store.EntryAt{Author: e.Author, Index: e.Index}
		switch s := e.Statement.(type) {
		case *ledger.Attest:
			if said, ok := ledger.TalkIn(s); ok {
				all = append(all, logEvent{at, said.Repo})
			}
		case *ledger.Revoke, *ledger.Recover:
			all = append(all, logEvent{at: at})
		}
	}
	if all != nil {
		t.eventsMu.Lock()
		t.events = append(t.events, all...)
		t.eventsMu.Unlock()
		signal(t.wakeSync)
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// notify wakes the API requests that wait for a change in the discussion threads.
func (t *Talk) notify() {
	t.eventsMu.Lock()
	defer t.eventsMu.Unlock()
	close(t.changed)
	t.changed, t.version = make(chan struct{}), t.version+1
}
