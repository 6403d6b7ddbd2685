package backup

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"
)

// ReadContent lets use read the database records of a backup archive, until next returns io.EOF. It then calls useBlob
// with each blob, unverified. It skips the records if use is nil. It refuses the backup of any other author than the
// given one.
func ReadContent(
	r io.Reader, author string, use func(next func() (key string, value []byte, err error)) error,
	useBlob func(d digest.Digest, size int64, content io.Reader) error,
) (Summary, error) {
	return read(r, &recordSink{want: author, use: use, useBlob: useBlob})
}

type recordSink struct {
	want, author string
	use          func(next func() (string, []byte, error)) error
	useBlob      func(digest.Digest, int64, io.Reader) error
}

func (s *recordSink) file(name string, content io.Reader) error {
	if name != authorDir+"id" {
		return nil
	}
	id, err := io.ReadAll(content)
	s.author = strings.TrimSpace(string(id))
	return err
}

func (s *recordSink) records(_ int, next func() (string, []byte, error)) error {
	if s.author != s.want {
		return fmt.Errorf("it is the backup of another node or network: its author is %.64q, not %s", s.author, s.want)
	}
	if s.use != nil {
		return s.use(next)
	}
	for {
		if _, _, err := next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (s *recordSink) blob(d digest.Digest, size int64, content io.Reader) error {
	return s.useBlob(d, size, content)
}
