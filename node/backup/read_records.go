package backup

import (
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"
)

// ReadRecords lets use read the database records of a backup archive, until next returns io.EOF. It skips all else. It
// refuses the backup of any other author than the given one.
func ReadRecords(
	r io.Reader, author string, use func(next func() (key string, value []byte, err error)) error,
) (Summary, error) {
	return read(r, &recordSink{want: author, use: use})
}

type recordSink struct {
	want, author string
	use          func(next func() (string, []byte, error)) error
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
	return s.use(next)
}

func (*recordSink) blob(digest.Digest, int64, io.Reader) error { return nil }
