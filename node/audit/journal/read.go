package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// maxSince is the maximum number of events that Since returns.
const maxSince = 100_000

// readBlock calls f with each record in block k of s, where k == len(s.blocks) is the incomplete last block. f must
// not retain the record.
func (v *view) readBlock(s *segment, k int, f func(n uint64, r record) error) error {
	file, err := v.open(s)
	if err != nil {
		return err
	}
	defer file.Close()
	b, err := s.read(file, k, nil)
	if err != nil {
		return err
	}
	return eachRecord(b, s.first+uint64(k)*blockSize, f)
}

func (v *view) open(s *segment) (*os.File, error) {
	file, err := os.Open(filepath.Join(v.dir, segmentName(s.first)+entriesExt))
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: from number %d on", ErrGone, s.first)
	}
	return file, err
}

// read returns the bytes of block k, reusing buf if it is large enough.
func (s *segment) read(file io.ReaderAt, k int, buf []byte) ([]byte, error) {
	from, to := s.extent(k)
	if n := int(to - from); cap(buf) < n {
		buf = make([]byte, n+n/4)
	}
	buf = buf[:to-from]
	n, err := file.ReadAt(buf, from)
	if errors.Is(err, io.EOF) { // the file was truncated
		err = nil
	}
	return buf[:n], err
}

// extent returns the byte range of block k in the segment file.
func (s *segment) extent(k int) (from, to int64) {
	if k == len(s.blocks) {
		return s.open.offset, s.end
	}
	if k+1 < len(s.blocks) {
		return s.blocks[k].offset, s.blocks[k+1].offset
	}
	if len(s.tail) > 0 {
		return s.blocks[k].offset, s.open.offset
	}
	return s.blocks[k].offset, s.end
}

// block returns the metadata of block k, where k == len(s.blocks) is the incomplete last block.
func (s *segment) block(k int) block {
	if k == len(s.blocks) {
		return s.open
	}
	return s.blocks[k]
}

// count returns the number of blocks, including an incomplete last one.
func (s *segment) count() int { return len(s.blocks) + min(len(s.tail), 1) }

func eachRecord(b []byte, n uint64, f func(n uint64, r record) error) error {
	for ; len(b) > 0; n++ {
		r, ok := nextRecord(b)
		if !ok {
			return nil
		}
		if err := f(n, r); err != nil {
			return err
		}
		b = b[r.size():]
	}
	return nil
}

// walk calls f with each record starting at number from, decrypted if possible. It skips blocks entirely outside
// [since, until], in Unix milliseconds.
func (v *view) walk(ctx context.Context, from uint64, since, until int64, f func(n uint64, r record) error) error {
	var buf []byte
	for i := range v.segments {
		s := &v.segments[i]
		if s.next() <= from {
			continue
		}
		file, err := v.open(s)
		if errors.Is(err, ErrGone) {
			continue // pruned in the meantime
		}
		if err != nil {
			return err
		}
		for k := range s.count() {
			first := s.first + uint64(k)*blockSize
			if first+blockSize <= from || !s.block(k).covers(since, until) {
				continue
			}
			if err = ctx.Err(); err == nil {
				buf, err = s.read(file, k, buf)
			}
			if err == nil {
				err = eachRecord(buf, first, func(n uint64, r record) error {
					if n < from {
						return nil
					}
					return f(n, v.ciphers.decrypt(r))
				})
			}
			if err != nil {
				break
			}
		}
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Read calls f with each entry from number from to the current end. It skips pruned entries, and corrupted ones, which
// Verify reports. Unlike queries, it includes the daily lists.
func (j *Journal) Read(ctx context.Context, from uint64, f func(n uint64, e runs.Event) error) error {
	return j.view().read(ctx, from, math.MinInt64, math.MaxInt64, f)
}

func (v *view) read(ctx context.Context, from uint64, since, until int64, f func(n uint64, e runs.Event) error) error {
	return v.walk(ctx, from, since, until, func(n uint64, r record) error {
		e, err := DecodeEntry(r.leaf)
		if err != nil || !r.isIntact() {
			return nil //nolint:nilerr // Verify reports corrupt entries
		}
		return f(n, e)
	})
}

// Since returns the events at or after t in journal order, limited to the last 100,000.
func (j *Journal) Since(t time.Time) ([]runs.Event, error) {
	var out []runs.Event
	err := j.view().walk(context.Background(), 0, t.UnixMilli(), math.MaxInt64, func(_ uint64, r record) error {
		e, err := DecodeEntry(r.leaf)
		if err != nil || e.At.Before(t) || daylist.Has(&e) || !r.isIntact() {
			return nil //nolint:nilerr // Verify reports corrupt entries
		}
		if out = append(out, e); len(out) == 2*maxSince {
			out = out[:copy(out, out[maxSince:])]
		}
		return nil
	})
	return out[max(0, len(out)-maxSince):], err
}

func isGone(err error) bool { return errors.Is(err, ErrGone) }
