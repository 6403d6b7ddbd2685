package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/klauspost/compress/gzip"

	"github.com/dockchains/dockchain/node/store"
)

// partSize is the compressed size at which a new record file is started.
const partSize = 4 << 20

// recordWriter splits records into gzip files that are small enough to buffer in memory.
type recordWriter struct {
	emit func(name string, content []byte) error
	n    int
	buf  bytes.Buffer
	gzip *gzip.Writer
}

func (p *recordWriter) add(key string, value []byte) error {
	if p.gzip == nil {
		p.gzip, _ = gzip.NewWriterLevel(&p.buf, gzip.BestSpeed) // the level is valid
	}
	if err := writeRecord(p.gzip, key, value); err != nil {
		return err
	}
	if p.buf.Len() < partSize {
		return nil
	}
	return p.flush()
}

// flush emits the current record file, if any.
func (p *recordWriter) flush() error {
	if p.gzip == nil {
		return nil
	}
	if err := p.gzip.Close(); err != nil {
		return err
	}
	p.n++
	err := p.emit(fmt.Sprintf("%s%05d.gz", recordsDir, p.n), p.buf.Bytes())
	p.buf.Reset()
	p.gzip = nil
	return err
}

func writeRecord(w io.Writer, key string, value []byte) error {
	_, err := fmt.Fprintf(w, "+%d,%d:%s->", len(key), len(value), key)
	if err == nil {
		_, err = w.Write(value)
	}
	if err == nil {
		_, err = io.WriteString(w, "\n")
	}
	return err
}

// readRecord parses one record in cdbmake format. It returns io.EOF if there are no more.
func readRecord(r *bufio.Reader) (key string, value []byte, err error) {
	if _, err := r.Peek(1); err != nil {
		return "", nil, err
	}
	if err := expect(r, "+"); err != nil {
		return "", nil, err
	}
	keyLen, err := readLength(r, ',', store.MaxKey)
	if err != nil {
		return "", nil, err
	}
	valueLen, err := readLength(r, ':', store.MaxValue)
	if err != nil {
		return "", nil, err
	}
	name, err := readBytes(r, keyLen)
	if err == nil {
		err = expect(r, "->")
	}
	if err == nil {
		value, err = readBytes(r, valueLen)
	}
	if err == nil {
		err = expect(r, "\n")
	}
	return string(name), value, err
}

func expect(r *bufio.Reader, want string) error {
	got, err := readBytes(r, len(want))
	if err == nil && string(got) != want {
		err = fmt.Errorf("%w: a record has %q instead of %q", ErrDamaged, got, want)
	}
	return err
}

// readLength reads a canonical decimal number of at most limit, terminated by end.
func readLength(r *bufio.Reader, end byte, limit int) (int, error) {
	const digits = 10
	var text strings.Builder
	for text.Len() < digits {
		c, err := r.ReadByte()
		if err != nil {
			return 0, truncatedError(err)
		}
		if c != end {
			text.WriteByte(c)
			continue
		}
		n, err := strconv.Atoi(text.String())
		if err != nil || n < 0 || n > limit || strconv.Itoa(n) != text.String() {
			break
		}
		return n, nil
	}
	return 0, fmt.Errorf("%w: a record of %q bytes", ErrDamaged, text.String())
}

// readBytes reads exactly n bytes. Since n is untrusted, a large buffer grows only as data arrives.
func readBytes(r *bufio.Reader, n int) ([]byte, error) {
	if n <= r.Size() {
		b := make([]byte, n)
		_, err := io.ReadFull(r, b)
		return b, truncatedError(err)
	}
	b, err := io.ReadAll(io.LimitReader(r, int64(n)))
	if err == nil && len(b) < n {
		err = io.ErrUnexpectedEOF
	}
	return b, truncatedError(err)
}

// truncatedError converts an EOF inside a record to ErrDamaged.
func truncatedError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it ends in the middle of a record", ErrDamaged)
	}
	return err
}
