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

// errReadOnly: a whole torrent is never written to.
var errReadOnly = errors.New("torrent is being seeded, not fetched")

// A seedStorage is the storage of a torrent whose bytes are all here: it reads them
// where they lie and writes nothing. The blob store vouches for the bytes of a
// layer; should it be wrong, the other end's piece hashes say so. That the hashes
// of an image are right nobody may have looked at yet (see [ImageHasher.Believe]):
// each of its pieces is hashed when it is first asked for.
type seedStorage struct {
	layout *metainfo.Layout
	files  *metainfo.Files
	log    *slog.Logger

	// verifyMu is held while a piece is hashed.
	verifyMu sync.Mutex

	mu       sync.Mutex
	lost     map[int]bool // pieces that turned out to be wrong or not readable
	verified []bool       // by piece; nil for a layer
}

func newSeedStorage(l *metainfo.Layout, files []Source, log *slog.Logger) *seedStorage {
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

// verify hashes a piece, once, where that is called for.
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

// blockReader implements lender: the file of a layer, or the torrent's flat bytes.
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

// markLost implements lender.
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
