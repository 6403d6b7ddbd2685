package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"filippo.io/age"

	"github.com/dockchains/dockchain/internal/filetype"
	secret "github.com/dockchains/dockchain/internal/passphrase"
)

// Errors from reading a backup.
var (
	// ErrNoBackup means that the file is not a dockchain backup.
	ErrNoBackup = errors.New("this is not a backup of dockchain")
	// ErrPassphrase means that the passphrase is wrong.
	ErrPassphrase = errors.New("the passphrase does not open the backup")
	// ErrDamaged means that the backup is truncated or modified.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNewer: a newer program wrote the file.
	ErrNewer = errors.New("the backup was made by a newer version")
)

// Work is the scrypt work factor (log2 of N). One passphrase guess takes about a second.
const Work = 18

// SealWith returns a writer that encrypts to w with the passphrase, ignoring white space around the passphrase. work is
// the scrypt work factor, normally [Work]. Close finishes the stream and leaves w open.
func SealWith(w io.Writer, passphrase string, work int) (io.WriteCloser, error) {
	to, err := age.NewScryptRecipient(secret.Normalize(passphrase))
	if err != nil {
		return nil, err
	}
	to.SetWorkFactor(work)
	return age.Encrypt(w, to)
}

// Unseal returns a reader that decrypts r. If the file is truncated or modified, the reader returns ErrDamaged,
// possibly only at the end.
func Unseal(r io.Reader, passphrase string) (io.Reader, error) {
	const begins = "age-encryption.org/"
	file := bufio.NewReaderSize(r, 64<<10)
	if head, err := file.Peek(len(begins)); string(head) != begins {
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		head, _ = file.Peek(filetype.HeadSize) // the file may be shorter
		return nil, filetype.Explain(head, ErrNoBackup)
	}
	var by []age.Identity
	for _, spelling := range secret.Variants(passphrase) {
		one, err := age.NewScryptIdentity(spelling)
		if err != nil {
			return nil, err
		}
		by = append(by, one)
	}
	open, err := age.Decrypt(file, by...)
	var other *age.NoIdentityMatchError
	switch {
	case errors.As(err, &other):
		return nil, ErrPassphrase
	case err != nil:
		return nil, decryptError(err)
	}
	return decryptReader{open}, nil
}

type decryptReader struct{ from io.Reader }

func (u decryptReader) Read(p []byte) (int, error) {
	n, err := u.from.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = decryptError(err)
	}
	return n, err
}

// decryptError wraps err in ErrDamaged, unless it is a file I/O error.
func decryptError(err error) error {
	var disk *fs.PathError
	if errors.As(err, &disk) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}
