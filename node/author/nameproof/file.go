package nameproof

import (
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// MaxFileSize is the maximum size in bytes of the file by which an author proves ownership of a domain or GitHub
// account.
const MaxFileSize = 16 << 10

// ErrWebPage means that the server returned HTML instead of the proof file, as servers with a catch-all page do.
var ErrWebPage = errors.New("it is a web page, not the file; serve the file as it is, without a template")

// ParseAuthor returns the author id in a proof file, accepting the encodings of common editors. Its errors never quote
// the file, which is untrusted.
func ParseAuthor(file []byte) (author ledger.AuthorID, err error) {
	if len(file) > MaxFileSize {
		file, err = file[:MaxFileSize], fmt.Errorf("it is longer than %d KiB; it needs only one line, with the author id", MaxFileSize>>10)
	}
	if strings.HasPrefix(strings.TrimLeft(string(file), "\ufeff \t\r\n"), "<") {
		return "", ErrWebPage
	}
	if err != nil {
		return "", err
	}
	text, err := typed.Decode(file)
	if err != nil {
		return "", errors.New("it is not plain text; save it as UTF-8")
	}
	for n, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.ToLower(typed.Word(line)); line == "" {
			continue
		}
		id, err := ledger.ParseAuthorID(line)
		switch {
		case err != nil:
			return "", fmt.Errorf("its line %d is not a whole author id; begin comments with #", n+1)
		case author != "" && id != author:
			return "", errors.New("it has several author ids; keep one")
		}
		author = id
	}
	if author == "" {
		return "", errors.New("it has no author id; add the line that dockchain author claim prints")
	}
	return author, nil
}
