package swarm

import (
	"crypto/sha256"
	"net"
	"slices"
	"sync"
)

// A blame finds out who sent wrong bytes, and credits who sent right ones.
//
// It is told of each chunk as it arrives. When a piece turns out wrong and one
// peer sent all of it, that peer is guilty. When several did, what each of them
// sent is remembered by hash and the piece is fetched again, then from one peer
// alone (see examine); once it is right, whoever had sent something else for
// any part of it is guilty, with certainty. So it is, too, where some of the piece was here
// before, and may have been wrong. Of what came on a road where others could
// have changed it nobody is guilty: the peer is asked again on another one.
type blame struct {
	onVerified func(peer string, n int64)   // right bytes
	onGuilty   func(peer string)            // wrong bytes; once a peer
	onSuspect  func(peer string, piece int) // it sent a part of a piece that is wrong
	onReused   func(peer string, n int64)   // so many bytes of a right piece were here before, which it completed
	onPending  func(peer string, n int64)   // so many bytes of it more, or less, are to be hashed
	isolate    func(on bool)                // one peer at a time, until further notice

	mu            sync.Mutex
	contributions map[int][]contribution // by piece: chunks of the attempt under way
	reused        map[int]int64          // by piece: bytes of it that were here before
	evidence      map[int][]suspectChunk // by piece: chunks of failed attempts
	banned        map[string]bool        // by banKey
	credit        map[string]int64
	pieceLen      int64
	size          int64        // of all pieces
	complete      map[int]bool // pieces that are all here, and to be hashed
	hasEvidence   bool         // evidence is not empty
}

// A contribution is a part of a piece that somebody sent.
type contribution struct {
	peer   string
	conn   tamperable // may be nil
	off, n int64      // in the piece
}

type suspectChunk struct {
	contribution
	sum [sha256.Size]byte
}

// maxSuspectChunks bounds what is remembered of one piece.
const maxSuspectChunks = 4096

func newBlame() *blame {
	return &blame{
		contributions: map[int][]contribution{},
		reused:        map[int]int64{},
		complete:      map[int]bool{},
		evidence:      map[int][]suspectChunk{},
		banned:        map[string]bool{},
		credit:        map[string]int64{},
	}
}

// received notes who sent a chunk of a piece that was accepted.
func (b *blame) received(s contribution, piece int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.contributions[piece] = append(b.contributions[piece], s)
	switch {
	case b.complete[piece]:
		b.onPending(s.peer, s.n)
	case b.isComplete(piece):
		b.complete[piece] = true
		b.count(piece, 1)
	}
}

// isComplete says whether all of a piece is here. The caller holds mu.
func (b *blame) isComplete(piece int) bool {
	n := min(b.pieceLen, b.size-int64(piece)*b.pieceLen) - b.reused[piece]
	for _, s := range b.contributions[piece] {
		n -= s.n
	}
	return n <= 0
}

// count tells of what each peer sent of a piece, so many times. The caller holds mu.
func (b *blame) count(piece int, times int64) {
	for _, s := range b.contributions[piece] {
		b.onPending(s.peer, times*s.n)
	}
}

// clearSenders forgets who sent a piece. The caller holds mu.
func (b *blame) clearSenders(piece int) {
	if b.complete[piece] {
		b.count(piece, -1)
	}
	delete(b.complete, piece)
	delete(b.contributions, piece)
	delete(b.reused, piece)
}

// recordReused notes that n bytes of a block were here before. It is told before who sent the rest.
func (b *blame) recordReused(piece int, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reused[piece] += n
}

// clearAllSenders forgets who sent what has no verdict.
func (b *blame) clearAllSenders() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for piece := range b.contributions {
		b.clearSenders(piece)
	}
}

// sendersOf says who sent a piece whose verdict is not in; nobody while some of it is missing.
func (b *blame) sendersOf(piece int) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.complete[piece] {
		return nil
	}
	var senders []string
	for _, s := range b.contributions[piece] {
		if !slices.Contains(senders, s.peer) {
			senders = append(senders, s.peer)
		}
	}
	return senders
}

// readAt reads from the flat bytes of the torrent.
type readAt func(off int64, b []byte) error

// piecePassed closes the case of a piece that is right now. It tells how much of it came from peers.
func (b *blame) piecePassed(piece int, read readAt) (received int64) {
	b.mu.Lock()
	shares, evidence, here := b.contributions[piece], b.evidence[piece], b.reused[piece]
	b.clearSenders(piece)
	delete(b.evidence, piece)
	sent := map[string]int64{}
	for _, s := range shares {
		sent[s.peer] += s.n
		received += s.n
		b.credit[s.peer] += s.n
	}
	cleared := b.hasEvidence && len(b.evidence) == 0
	if cleared {
		b.hasEvidence = false
	}
	b.mu.Unlock()

	for peer, n := range sent {
		b.onVerified(peer, n)
		if here > 0 {
			b.onReused(peer, here/int64(len(sent)))
		}
	}
	for _, e := range evidence {
		if sum, err := b.sum(piece, e.contribution, read); err == nil && sum != e.sum {
			b.ban(e.peer)
		}
	}
	if cleared {
		b.isolate(false)
	}
	return received
}

// forget drops what was noted of a piece that must be fetched again.
func (b *blame) forget(piece int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clearSenders(piece)
}

// pieceFailed opens the case of a piece that is wrong. The bytes are still on disk: no
// chunk of it is asked for again before this returns.
func (b *blame) pieceFailed(piece int, read readAt) {
	b.mu.Lock()
	shares, here := b.contributions[piece], b.reused[piece]
	b.mu.Unlock()
	defer b.forget(piece) // not before the guilty are banned: see sendersOf

	certain := attributable(shares)
	senders := map[string]string{}
	for _, s := range certain {
		senders[banKey(s.peer)] = s.peer
	}
	switch {
	case len(senders) == 0: // found wrong on disk, or changed on the way
		return
	case len(senders) == 1 && len(certain) == len(shares) && here == 0:
		b.ban(shares[0].peer)
		return
	}
	var exhibits []suspectChunk
	for _, s := range certain {
		if sum, err := b.sum(piece, s, read); err == nil {
			exhibits = append(exhibits, suspectChunk{s, sum})
		}
	}
	b.mu.Lock()
	all := append(b.evidence[piece], exhibits...)
	b.evidence[piece] = all[max(0, len(all)-maxSuspectChunks):]
	b.hasEvidence = true
	b.mu.Unlock()
	for _, peer := range senders {
		b.onSuspect(peer, piece)
	}
	b.isolate(true)
}

// attributable are the shares that only their peers can have made wrong.
func attributable(shares []contribution) []contribution {
	doubts := map[tamperable]bool{}
	var certain []contribution
	for _, s := range shares {
		doubted, known := doubts[s.conn]
		if !known {
			doubted = s.conn != nil && s.conn.Doubt()
			doubts[s.conn] = doubted
		}
		if !doubted {
			certain = append(certain, s)
		}
	}
	return certain
}

func (b *blame) sum(piece int, s contribution, read readAt) ([sha256.Size]byte, error) {
	buf := make([]byte, s.n)
	if err := read(int64(piece)*b.pieceLen+s.off, buf); err != nil {
		return [sha256.Size]byte{}, err
	}
	return sha256.Sum256(buf), nil
}

func (b *blame) ban(peer string) {
	key := banKey(peer)
	b.mu.Lock()
	again := b.banned[key]
	b.banned[key] = true
	b.mu.Unlock()
	if !again {
		b.onGuilty(peer)
	}
}

// banQuietly bans a peer without telling anybody.
func (b *blame) banQuietly(peer string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.banned[banKey(peer)] = true
}

// setPieces says how long each piece is, and how long all of them.
func (b *blame) setPieces(length, size int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pieceLen, b.size = length, size
}

func (b *blame) pieceLength() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.pieceLen
}

func (b *blame) isBanned(peer string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.banned[banKey(peer)]
}

func (b *blame) credits() map[string]int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make(map[string]int64, len(b.credit))
	for p, n := range b.credit {
		out[p] = n
	}
	return out
}

// banKey is what a peer cannot change cheaply: the id of one of ours, the IP
// address of an ordinary client. On loopback, where all clients share one
// address, it is the address and port.
func banKey(peer string) string {
	host, _, err := net.SplitHostPort(peer)
	if err != nil {
		return peer
	}
	if ip := net.ParseIP(host); ip == nil || ip.IsLoopback() {
		return peer
	}
	return host
}
