package swarm

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"

	anacrolix "github.com/anacrolix/torrent/metainfo"
	"github.com/anacrolix/torrent/storage"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// errReadOnly is returned for writes to a seeded torrent.
var errReadOnly = errors.New("torrent is being seeded, not fetched")

// A seedStorage is the read-only storage of a complete torrent, and reads its files in place. Layers are not hashed:
// the blob store has verified them, and downloaders detect any corruption. An image's piece hashes may be unchecked
// (see [metainfo.ImageHasher.Believe]), so each piece is hashed on its first request.
type seedStorage struct {
	layout *metainfo.Layout
	files  *metainfo.Files
	log    *slog.Logger

	// verifyMu is held while a piece is hashed.
	verifyMu sync.Mutex

	mu       sync.Mutex
	lost     map[int]bool // pieces that turned out to be wrong or not readable
	verified []bool       // whether each piece passed its hash check; nil for a layer
}

func newSeedStorage(l *metainfo.Layout, files []metainfo.Source, log *slog.Logger) *seedStorage {
	lib := &seedStorage{layout: l, files: metainfo.NewFiles(files), log: log, lost: map[int]bool{}}
	if len(l.Files[0].Path) > 0 {
		lib.verified = make([]bool, l.NumPieces())
	}
	return lib
}

// OpenTorrent implements storage.ClientImpl for the one torrent it is given to.
func (l *seedStorage) OpenTorrent(context.Context, *anacrolix.Info, anacrolix.Hash) (storage.TorrentImpl, error) {
	return storage.TorrentImpl{
		Piece: func(p anacrolix.Piece) storage.PieceImpl { return seedPiece{l, p} },
		Close: l.files.Close,
	}, nil
}

// verify hashes a piece of an image torrent on first use. For layers it does nothing.
func (l *seedStorage) verify(piece int) error {
	if l.isVerified(piece) {
		return nil
	}
	l.verifyMu.Lock()
	defer l.verifyMu.Unlock()
	if l.isVerified(piece) {
		return nil
	}
	off, n := l.layout.Extent(piece)
	if err := l.layout.VerifySHA1(piece, io.NewSectionReader(l.files, off, n)); err != nil {
		if errors.Is(err, metainfo.ErrWrongPiece) {
			l.log.Warn("a piece of a torrent does not match its hash", "name", l.layout.Name, "piece", piece)
		}
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.verified[piece] = true
	return nil
}

func (l *seedStorage) isVerified(piece int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.verified == nil || l.verified[piece]
}

// blockReader implements blockSource. For a single-file torrent it returns the file itself, which allows sendfile.
func (l *seedStorage) blockReader(piece, begin, n int64) (io.ReaderAt, int64, error) {
	off, ok := inPiece(l.layout, piece, begin, n)
	if !ok || l.isLost(int(piece)) {
		return nil, 0, errNotServed
	}
	if err := l.verify(int(piece)); err != nil {
		l.markLost(int(piece))
		return nil, 0, err
	}
	if len(l.layout.Files) > 1 {
		return l.files, off + begin, nil
	}
	r, err := l.files.Only()
	return r, off + begin, err
}

// markLost records that a piece is corrupt or unreadable. It implements blockSource.
func (l *seedStorage) markLost(piece int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lost[piece] = true
}

func (l *seedStorage) isLost(piece int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lost[piece]
}

type seedPiece struct {
	l *seedStorage
	p anacrolix.Piece
}

func (p seedPiece) ReadAt(b []byte, off int64) (n int, err error) {
	if err = p.l.verify(p.p.Index()); err == nil {
		n, err = p.l.files.ReadAt(b, p.p.Offset()+off)
	}
	if err != nil {
		_ = p.MarkNotComplete()
	}
	return n, err
}

func (p seedPiece) WriteAt([]byte, int64) (int, error) { return 0, errReadOnly }
func (p seedPiece) MarkComplete() error                { return nil }

func (p seedPiece) MarkNotComplete() error {
	p.l.markLost(p.p.Index())
	return nil
}

func (p seedPiece) Completion() storage.Completion {
	return storage.Completion{Ok: true, Complete: !p.l.isLost(p.p.Index())}
}

func eofIsUnexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
