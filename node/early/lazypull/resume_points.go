package lazypull

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"os"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/api"
)

// Inflating can resume at a point of a gzip layer only with its window, the 32 KiB of the tar before it. All windows
// would add an eighth to the download. So a read asks a holder for the one that it needs, and the node keeps only those
// of a few points, the anchors, for the time when no holder is left. Nobody signs points or windows: wrong ones yield
// pieces that fail their hashes.
//
// The file of pieces keeps them across restarts. After the tar's end it has records in the form of responses: that to
// opPoints, and then POINT(4) WINDOW for each anchor.

const (
	// Anchors are at least minAnchorGap bytes of the blob apart. A layer has at most maxAnchors.
	minAnchorGap, maxAnchors = 1 << 20, 512
	// maxPointsBytes limits the response to opPoints. It is enough for a tar of 64 GiB.
	maxPointsBytes = 4 << 20
	// isCrowded, as the first byte of that response, says that another node is starting the layer too.
	isCrowded = 1
)

// resumePoints locate the pieces of a layer in its blob. For a plain tar, the Map is empty.
type resumePoints struct {
	gzipat.Map
	response []byte
	anchors  []int // indexes of Points

	mu       sync.Mutex
	windows  map[int][]byte // of the anchors that have arrived
	failedAt time.Time      // when no holder sent a window

	// Only keepAnchors uses these.
	saved     int64         // length of the records
	batchTime time.Duration // how long the latest anchors took
}

// decodePoints parses the response to opPoints for the layer m.
func decodePoints(b []byte, m api.Mount) (_ *resumePoints, err error) {
	if len(b) == 0 || (m.Packed == "" && len(b) > 1) {
		return nil, api.ErrMalformed
	}
	r := &resumePoints{response: b, windows: map[int][]byte{}}
	if m.Packed == "" {
		return r, nil
	}
	if r.Map, err = gzipat.DecodeMap(b[1:], m.PackedSize, m.Size); err != nil {
		return nil, err
	}
	next := int64(0)
	for i, p := range r.Points {
		if p.In >= next {
			r.anchors, next = append(r.anchors, i), p.In+max(minAnchorGap, m.PackedSize/maxAnchors+1)
		}
	}
	return r, nil
}

// window returns the window of a point, if it is kept or empty.
func (r *resumePoints) window(point int) ([]byte, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.windows[point]
	return w, len(w) == r.Points[point].Length
}

func (r *resumePoints) addWindow(point int, w []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.windows[point] = w
}

// recordsSize returns the disk space that the records need at most. r may be nil.
func (r *resumePoints) recordsSize() int64 {
	const overhead = 16
	if r == nil {
		return 0
	}
	return int64(overhead + len(r.response) + len(r.anchors)*(overhead+gzipat.WindowSize))
}

// saveRecord appends a record to c's file of pieces, unless that file may now become the tar.
func (s *Starter) saveRecord(c *pendingLayer, b []byte) {
	s.writeMu.RLock()
	defer s.writeMu.RUnlock()
	if s.isStored(c) {
		return
	}
	f, err := os.OpenFile(s.deps.Blobs.Partial(c.secretKey), os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		var n int
		n, err = f.WriteAt(appendResponse(nil, b), c.Size+c.points.saved)
		c.points.saved += int64(n)
		err = errors.Join(err, f.Truncate(c.Size+c.points.saved), f.Close())
	}
	if err != nil {
		s.log.Debug("cannot save the resume points of a layer", "digest", c.digest, "err", err)
	}
}

// loadPoints returns the saved points of c, or nil.
func (s *Starter) loadPoints(c *pendingLayer) *resumePoints {
	if c.secretKey == "" || c.layout == nil {
		return nil
	}
	f, err := os.Open(s.deps.Blobs.Partial(c.secretKey))
	if err != nil {
		return nil
	}
	defer f.Close()
	return readRecords(io.NewSectionReader(f, c.Size, math.MaxInt64-c.Size), c.Mount)
}

// readRecords reads up to the first damaged record.
func readRecords(from io.Reader, m api.Mount) *resumePoints {
	records := &io.LimitedReader{R: bufio.NewReader(from), N: math.MaxInt64}
	b, err := readResponse(records, maxPointsBytes)
	if err != nil {
		return nil
	}
	r, err := decodePoints(b, m)
	if err != nil {
		return nil
	}
	for {
		r.saved = math.MaxInt64 - records.N
		if b, err = readResponse(records, 4+gzipat.WindowSize); err != nil || len(b) <= 4 || binary.BigEndian.Uint32(b) == 0 {
			return r
		}
		r.addWindow(int(binary.BigEndian.Uint32(b)), b[4:])
	}
}
