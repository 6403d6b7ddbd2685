// Package talk has questions and answers about repositories, and decides who sees which. ledger/talk.go has the formats.
//
// A node shows the texts of a repository's author, those that she answered, and those of its user's circle: the people whom he
// trusts, and those whose judgement they recommend. Only the author's node looks at what anybody else says. A node fetches, keeps
// and passes on only what it shows.
//
// Texts are papers of the kind "talk", and private ones of "talk-private". The bucket store.Storage has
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

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/attachments"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
)

const (
	aboutKey, readKey, mutedKey, ownKey, sentKey = "about/", "read/", "muted/", "own/", "sent/"

	// maxStoredBytes bounds the bytes of all texts.
	maxStoredBytes = 256 << 20
	// maxPerDay bounds the texts of one author about another's repository.
	maxPerDay = 20
	// maxUntrusted bounds the open questions of strangers in the inbox, and apart from them their private texts.
	maxUntrusted = 100
)

// Config is what the room needs of the node.
type Config struct {
	Home string
	// Circle are the authors whose word counts for the user, in order.
	Circle func() []ledger.AuthorID
	// Signer is the key of the node's author, or one of several.
	Signer func() (ledger.Key, error)
}

// Deps are the dependencies of [Talk].
type Deps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Clock     clock.Source
	Net       peers.Network // nil offline
	Pause     peers.Pause
	Peers     *peers.Peers
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Quotas    *authorlog.Quotas
	Syncer    *authorlog.Syncer
	Signer    *authorlog.Signer
}

// Talk is the room.
type Talk struct {
	deps                   Deps
	cfg                    Config
	log                    *slog.Logger
	public, private        *attachments.Store
	wakeSync, wakeDelivery chan struct{} // of the loops for public and for private texts
	flags                  flagStore
	writeMu                sync.Mutex // from the check of a text's limits until it is in the log

	eventsMu sync.Mutex
	events   []logEvent // since the boards were read
	changed  chan struct{}
	version  uint64

	mu       sync.Mutex
	boards   map[string]*board // by AUTHOR-ID/REPO
	circle   []ledger.AuthorID
	inbox    *inbox                   // nil: it is to be made again
	headers  map[digest.Digest]header // of texts that were read
	workBits map[ledger.AuthorID]int  // bits of work
}

// New hears of talk from now on.
func New(cfg Config, deps Deps, log *slog.Logger) (t *Talk, err error) {
	t = &Talk{
		deps:         deps,
		cfg:          cfg,
		log:          log.With("component", "talk"),
		wakeSync:     make(chan struct{}, 1),
		wakeDelivery: make(chan struct{}, 1),
		changed:      make(chan struct{}),
		version:      1,
		boards:       map[string]*board{},
		headers:      map[digest.Digest]header{},
		workBits:     map[ledger.AuthorID]int{},
	}
	network := attachments.Deps{Net: deps.Net, Pause: deps.Pause, Peers: deps.Peers}
	gives := func(d digest.Digest) (gives, isOwn bool) { return true, t.flags.has(ownKey + d.String()) }
	if t.public, err = attachments.Open(attachments.Config{Home: cfg.Home, Kind: "talk", Max: ledger.MaxTalkDocument, MayServe: gives}, network); err == nil {
		t.private, err = attachments.Open(attachments.Config{Home: cfg.Home, Kind: opPrivate}, network)
	}
	if err == nil {
		err = t.flags.load(deps.Store.Storage())
	}
	if err != nil {
		return nil, fmt.Errorf("opening questions and answers: %w", err)
	}
	deps.Catalog.Subscribe(t.onEntries)
	return t, nil
}

// Operations are what this room answers peers. Nobody can ask for a private text.
func (t *Talk) Operations() []peers.Operation {
	return []peers.Operation{t.public.Operation(), {Name: opPrivate, MaxAnswer: maxPrivateResponse, Answer: t.handlePrivate}}
}

func ownerOf(repo string) (ledger.AuthorID, string) {
	author, name, _ := strings.Cut(repo, "/")
	return ledger.AuthorID(author), name
}

// isMine reports whether a repository is this author's, or was.
func (t *Talk) isMine(repo string) bool {
	owner, name := ownerOf(repo)
	if owner != t.deps.Me.ID {
		return false
	}
	o, _ := t.deps.Ledger.Ownership(owner, name)
	return o.Owned || o.Transferred != ""
}

// logEvent says that somebody has said something: about a repository, or with "" about his keys.
type logEvent struct {
	author ledger.AuthorID
	repo   string
}

// onEntries is called while a log is locked, so it only remembers.
func (t *Talk) onEntries(entries []*ledger.Entry) {
	var all []logEvent
	for _, e := range entries {
		switch s := e.Statement.(type) {
		case *ledger.Attest:
			if said, ok := ledger.TalkIn(s); ok {
				all = append(all, logEvent{e.Author, said.Repo})
			}
		case *ledger.Revoke, *ledger.Recover:
			all = append(all, logEvent{author: e.Author})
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

// notify wakes those who follow.
func (t *Talk) notify() {
	t.eventsMu.Lock()
	defer t.eventsMu.Unlock()
	close(t.changed)
	t.changed, t.version = make(chan struct{}), t.version+1
}

// flagStore are the room's records, which have no values.
type flagStore struct {
	bucket kv.Bucket
	mu     sync.Mutex
	keys   map[string]map[string]bool // by what is before the first slash
}

func (n *flagStore) load(b kv.Bucket) error {
	n.bucket, n.keys = b, map[string]map[string]bool{aboutKey: {}, readKey: {}, mutedKey: {}, ownKey: {}, sentKey: {}}
	return b.View(func(tx kv.Txn) error {
		for kind, keys := range n.keys {
			for key := range kv.Keys(tx, "talk/"+kind, "") {
				keys[key] = true
			}
		}
		return tx.Err()
	})
}

func (n *flagStore) has(key string) bool {
	kind, rest, _ := strings.Cut(key, "/")
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.keys[kind+"/"][rest]
}

func (n *flagStore) all(kind string) (all []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for key := range n.keys[kind] {
		all = append(all, key)
	}
	return all
}

// set makes records, or removes them.
func (n *flagStore) set(there bool, kind string, keys ...string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	var others []string
	for _, key := range keys {
		if n.keys[kind][key] != there {
			others = append(others, key)
		}
	}
	if others == nil {
		return nil
	}
	err := n.bucket.Update(func(tx kv.Txn) (err error) {
		for i := 0; i < len(others) && err == nil; i++ {
			if there {
				err = tx.Set("talk/"+kind+others[i], nil)
			} else {
				err = tx.Delete("talk/" + kind + others[i])
			}
		}
		return err
	})
	if err != nil {
		return errdefs.SpaceError(err)
	}
	for _, key := range others {
		if n.keys[kind][key] = true; !there {
			delete(n.keys[kind], key)
		}
	}
	return nil
}
