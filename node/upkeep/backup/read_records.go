package backup

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"
)

// A Visitor receives the content of a backup, in the order of its fields.
type Visitor struct {
	// AuthorFile gets each file of author/, with its name in the archive. It may be nil.
	AuthorFile func(name string, content []byte) error
	// Records reads the database records, until next returns io.EOF. It may be nil.
	Records func(next func() (key string, value []byte, err error)) error
	// Blob gets each blob, unverified.
	Blob func(d digest.Digest, size int64, content io.Reader) error
}

// ReadContent passes a backup archive to v. It refuses the backup of any other author than the given one, before v
// gets anything.
func ReadContent(r io.Reader, author string, v Visitor) (Summary, error) {
	return read(r, &recordSink{want: author, visitor: v, authorFiles: map[string][]byte{}})
}

type recordSink struct {
	want        string
	visitor     Visitor
	authorFiles map[string][]byte
}

func (s *recordSink) file(name string, content io.Reader) (err error) {
	if strings.HasPrefix(name, authorDir) {
		s.authorFiles[name], err = io.ReadAll(content)
	}
	return err
}

func (s *recordSink) records(_ int, next func() (string, []byte, error)) error {
	if author := strings.TrimSpace(string(s.authorFiles[authorDir+"id"])); author != s.want {
		return fmt.Errorf("it is the backup of another node or network: its author is %.64q, not %s", author, s.want)
	}
	if s.visitor.AuthorFile != nil {
		for name, content := range s.authorFiles {
			if err := s.visitor.AuthorFile(name, content); err != nil {
				return err
			}
		}
	}
	if s.visitor.Records != nil {
		return s.visitor.Records(next)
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
	return s.visitor.Blob(d, size, content)
}
