package swarm

import (
	"crypto/sha256"
	"net"
	"slices"
	"sync"
)

// A blame identifies the peers that send corrupt data and credits those that send valid data.
//
// It records the sender of every chunk. If a piece from a single peer fails verification, that peer is banned. If the
// piece had several senders or reused local data, blame stores the hash of each chunk and the piece is fetched again
// from one peer at a time. Once the piece is valid, every peer whose chunk differed is banned. Nobody is blamed for
// unencrypted data, which a third party could have altered; it is requested again over an encrypted stream.
type blame struct {
	onVerified func(peer string, n int64)   // n bytes from peer passed verification
	onGuilty   func(peer string)            // peer sent corrupt data; called once per peer
	onSuspect  func(peer string, piece int) // peer sent part of a corrupt piece
	onReused   func(peer string, n int64)   // peer completed a valid piece that reused n local bytes
	onPending  func(peer string, n int64)   // peer's bytes awaiting verification changed by n
	isolate    func(on bool)                // turns downloading from one peer at a time on or off

	mu            sync.Mutex
	contributions map[int][]contribution // who sent which chunks in the current attempt, by piece index
	reused        map[int]int64          // bytes taken from local data instead of peers, by piece index
	evidence      map[int][]suspectChunk // hashes and senders of the chunks of corrupt pieces, by piece index
	banned        map[string]bool        // set of banned peers, by peer ID or network address
	credit        map[string]int64
	pieceLen      int64
	size          int64        // total size of the torrent
	complete      map[int]bool // fully received pieces that await verification
	hasEvidence   bool         // chunk hashes of at least one corrupt piece are stored
}

// A contribution is a byte range of a piece and the peer that sent it.
type contribution struct {
	peer   string
	conn   tamperable // the connection that delivered the bytes; may be nil
	off, n int64      // byte range within the piece
}

type suspectChunk struct {
	contribution
	sum [sha256.Size]byte
}

// maxSuspectChunks limits the chunk hashes stored per failed piece.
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

// received records the sender of an accepted chunk.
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

// isComplete reports whether every byte of a piece was received or reused. The caller holds mu.
func (b *blame) isComplete(piece int) bool {
	n := min(b.pieceLen, b.size-int64(piece)*b.pieceLen) - b.reused[piece]
	for _, s := range b.contributions[piece] {
		n -= s.n
	}
	return n <= 0
}

// count adds the bytes that each peer sent for a piece to that peer's unverified total if times is 1, and subtracts
// them if it is -1. The caller holds mu.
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

// recordReused records that n bytes of a block came from local data. Call it before received for the rest of the
// block.
func (b *blame) recordReused(piece int, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reused[piece] += n
}

// clearAllSenders forgets the senders of all unverified pieces.
func (b *blame) clearAllSenders() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for piece := range b.contributions {
		b.clearSenders(piece)
	}
}

// sendersOf returns the senders of a complete piece that awaits verification, or nil for any other piece.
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

// readAt fills b from the torrent's concatenated files at offset off.
type readAt func(off int64, b []byte) error

// piecePassed credits the senders of a verified piece, and returns the bytes that they sent. If the piece failed
// verification before, it bans the peers whose chunks then differed from the valid data, which read supplies.
func (b *blame) piecePassed(piece int, read readAt) (received int64) {
	b.mu.Lock()
	shares, evidence, reused := b.contributions[piece], b.evidence[piece], b.reused[piece]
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
		if reused > 0 {
			b.onReused(peer, reused/int64(len(sent)))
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

// forget drops the senders of a piece that must be fetched again.
func (b *blame) forget(piece int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clearSenders(piece)
}

// pieceFailed bans the sole sender of a corrupt piece, or else stores chunk hashes as evidence. The corrupt bytes are
// still on disk, because the piece is not requested again until pieceFailed returns.
func (b *blame) pieceFailed(piece int, read readAt) {
	b.mu.Lock()
	shares, reused := b.contributions[piece], b.reused[piece]
	b.mu.Unlock()
	defer b.forget(piece) // only after the ban; see sendersOf

	certain := attributable(shares)
	senders := map[string]string{}
	for _, s := range certain {
		senders[banKey(s.peer)] = s.peer
	}
	switch {
	case len(senders) == 0: // corrupted on disk or in transit
		return
	case len(senders) == 1 && len(certain) == len(shares) && reused == 0:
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

// attributable returns the contributions that a third party could not have altered in transit.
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

// banQuietly bans a peer from this torrent without reporting it as a sender of corrupt data.
func (b *blame) banQuietly(peer string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.banned[banKey(peer)] = true
}

// setPieces sets the piece length and the torrent's total size.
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

func (b *blame) addCredit(peer string, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.credit[peer] += n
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

// banKey returns an identifier that a peer cannot change cheaply: a dockchain peer's ID or a BitTorrent client's IP.
// On loopback, where all clients share an IP, it includes the port.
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
