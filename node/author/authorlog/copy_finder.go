package authorlog

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// MaxCopyResponse is the maximum size in bytes of a peer's response when asked whether it holds this node's
	// signing key (peers.OpCopy).
	MaxCopyResponse = 256
	// copyQueryTimeout limits one round of asking peers whether they hold this node's signing key. maxCopyQueryPeers
	// limits how many connected peers SeekCopies asks.
	copyQueryTimeout  = 5 * time.Second
	maxCopyQueryPeers = 16
	// copyPollInterval is how often the peers known to hold this node's signing key are queried again.
	copyPollInterval = 20 * time.Second
)

// CopyFinderDeps are the dependencies of [CopyFinder].
type CopyFinderDeps struct {
	HasKeeper bool // so other nodes of this author are expected
	Me        *identity.Author
	Net       peers.Network
	Copies    identity.Copies // detects other nodes with this node's peer ID
}

// CopyFinder detects other nodes that run with this node's keys. It implements identity.Copies.
type CopyFinder struct {
	deps       CopyFinderDeps
	log        *slog.Logger
	credential atomic.Pointer[copyCredential]
	grew       chan struct{}

	mu   sync.Mutex
	seen map[peer.ID]api.Copy // other nodes found to hold this node's signing key, by their peer ID
}

// copyCredential holds a secret derived from the signing key. Nodes use it to prove to each other that they have the
// same key.
type copyCredential struct {
	secret [sha256.Size]byte
	signs  bool
}

// NewCopyFinder returns a CopyFinder.
func NewCopyFinder(deps CopyFinderDeps, log *slog.Logger) *CopyFinder {
	return &CopyFinder{
		deps: deps,
		log:  log,
		grew: make(chan struct{}, 1),
		seen: map[peer.ID]api.Copy{},
	}
}

// SetKey records this node's signing key, and whether the node currently signs with it.
func (f *CopyFinder) SetKey(key ledger.Key, signs bool) {
	pem, err := key.MarshalPrivate()
	if err != nil { // without a private key there can be no copies
		f.credential.Store(nil)
		return
	}
	f.credential.Store(&copyCredential{sha256.Sum256(append([]byte("dockchain copy\n"), pem...)), signs})
}

// Copies returns the other nodes that are known to run with this node's keys. It implements identity.Copies.
func (f *CopyFinder) Copies() []api.Copy {
	all := f.deps.Copies.Copies()
	f.mu.Lock()
	defer f.mu.Unlock()
	return append(all, slices.SortedFunc(maps.Values(f.seen), func(a, b api.Copy) int { return a.Seen.Compare(b.Seen) })...)
}

// SeekCopies searches for other nodes that run with this node's keys, and returns them. It asks the connected peers,
// and the peers that had the keys before. It implements identity.Copies.
func (f *CopyFinder) SeekCopies(ctx context.Context) []api.Copy {
	var wg sync.WaitGroup
	wg.Go(func() { f.deps.Copies.SeekCopies(ctx) })
	connected := f.deps.Net.Connected()
	f.Query(ctx, append(f.known(), connected[:min(len(connected), maxCopyQueryPeers)]...)...)
	wg.Wait()
	return f.Copies()
}

// Query asks the given peers whether they hold this node's signing key, and records the results.
func (f *CopyFinder) Query(ctx context.Context, who ...peer.ID) {
	mine := f.credential.Load()
	if mine == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, copyQueryTimeout)
	defer cancel()
	slices.Sort(who)
	var wg sync.WaitGroup
	for _, p := range slices.Compact(who) {
		if p == f.deps.Net.ID() {
			continue
		}
		wg.Go(func() {
			var theirs peers.SameKeyProof
			b, err := f.deps.Net.Request(ctx, p, peers.OpCopy, peers.Encode(f.proofFor(mine, p)))
			if err == nil {
				err = peers.DecodeStrict(b, &theirs)
			}
			switch {
			case err == nil:
				f.verifyPeer(mine, p, theirs)
			case errors.Is(ctx.Err(), context.Canceled), errors.Is(err, peers.ErrBusy):
				// Neither shows that the peer has stopped or lacks the key.
			default: // the normal case: the peer is not a copy
				f.forget(p)
			}
		})
	}
	wg.Wait()
}

// HandleCopy answers a peer that proves it holds this node's key with a proof of its own. Other peers get ErrNotFound
// and learn nothing.
func (f *CopyFinder) HandleCopy(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	var theirs peers.SameKeyProof
	if err := peers.DecodeStrict(req, &theirs); err != nil {
		return nil, err
	}
	mine := f.credential.Load()
	if mine == nil || !f.verifyPeer(mine, from, theirs) {
		return nil, api.ErrNotFound
	}
	return peers.Encode(f.proofFor(mine, from)), nil
}

func (f *CopyFinder) proofFor(mine *copyCredential, to peer.ID) peers.SameKeyProof {
	return peers.SameKeyProof{Proof: mine.proof(f.deps.Net.ID(), to), Signs: mine.signs}
}

func (s *copyCredential) proof(from, to peer.ID) string {
	m := hmac.New(sha256.New, s.secret[:])
	fmt.Fprintf(m, "%s %s", from, to)
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

// verifyPeer reports whether the proof theirs shows that the peer from holds this node's signing key. It adds the peer
// to the known holders of the key, or removes it, accordingly.
func (f *CopyFinder) verifyPeer(mine *copyCredential, from peer.ID, theirs peers.SameKeyProof) bool {
	if !hmac.Equal([]byte(theirs.Proof), []byte(mine.proof(from, f.deps.Net.ID()))) {
		f.forget(from)
		return false
	}
	c := api.Copy{Addr: f.addrOf(from), Peer: from.String(), Signs: theirs.Signs, Seen: time.Now()}
	f.mu.Lock()
	_, known := f.seen[from]
	f.seen[from] = c
	f.mu.Unlock()
	if !known && !f.deps.HasKeeper {
		f.log.Warn("another node runs with this node's author: one of them has a copy of the other's data directory",
			"peer", from, "addr", c.Addr, "signs", c.Signs)
	}
	return true
}

func (f *CopyFinder) forget(p peer.ID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.seen, p)
}

func (f *CopyFinder) known() []peer.ID {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.seen))
}

func (f *CopyFinder) addrOf(p peer.ID) string {
	for _, info := range f.deps.Net.PeerInfos() {
		if info.ID == p && len(info.Status.Addrs) > 0 {
			return info.Status.Addrs[0]
		}
	}
	return "/p2p/" + p.String()
}

// OnRemoteAppend triggers a search for other nodes that hold this node's signing key. Call it when another node has
// appended to this node's log, since that node may still be running.
func (f *CopyFinder) OnRemoteAppend() {
	select {
	case f.grew <- struct{}{}:
	default: // a search is already pending
	}
}

// Run polls the other nodes known to hold this node's signing key, until ctx is done. After each OnRemoteAppend call,
// it also searches for new ones.
func (f *CopyFinder) Run(ctx context.Context) {
	tick := time.NewTicker(copyPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if known := f.known(); len(known) > 0 {
				f.Query(ctx, known...)
			}
		case <-f.grew:
			f.deps.Copies.SeekCopies(ctx)
			f.Query(ctx, append(f.deps.Net.Connected(), f.LogProviders(ctx)...)...)
		}
	}
}

// LogProviders returns the peers that announce this node's log in the DHT. They are candidates in the search for nodes
// that run with this node's keys, because such nodes announce the log too.
func (f *CopyFinder) LogProviders(ctx context.Context) []peer.ID {
	ctx, cancel := context.WithTimeout(ctx, copyQueryTimeout)
	defer cancel()
	var ids []peer.ID
	for info := range f.deps.Net.FindProviders(ctx, peers.LogKey(f.deps.Me.ID), peers.MaxProviders) {
		if info.ID != f.deps.Net.ID() {
			ids = append(ids, info.ID)
		}
	}
	return ids
}

// Unexpected returns the copies that the user should know of.
func (f *CopyFinder) Unexpected() []api.Copy {
	return slices.DeleteFunc(f.Copies(), func(c api.Copy) bool { return f.deps.HasKeeper && c.Peer != "" })
}
