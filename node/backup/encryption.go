package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"filippo.io/age"

	secret "github.com/dockchains/dockchain/internal/passphrase"
)

// What can be wrong with a file, or with what is said about it.
var (
	// ErrNoBackup: the file is something else.
	ErrNoBackup = errors.New("this is not a backup of dockchain")
	// ErrPassphrase: the file was sealed with another one.
	ErrPassphrase = errors.New("the passphrase does not open the backup")
	// ErrDamaged: the file was cut or changed.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNewer: a newer program wrote the file.
	ErrNewer = errors.New("the backup was made by a newer version")
)

// Work makes trying one passphrase take a second. It is a logarithm, as scrypt has it.
const Work = 18

// Seal encrypts what is written, so that only the passphrase opens it, however it is kept: white
// space around it does not matter. Close ends it, and leaves w open.
func Seal(w io.Writer, passphrase string) (io.WriteCloser, error) {
	return SealWith(w, passphrase, Work)
}

// SealWith is Seal where trying one passphrase takes so much work, as tests want less of it.
func SealWith(w io.Writer, passphrase string, work int) (io.WriteCloser, error) {
	to, err := age.NewScryptRecipient(secret.Normalize(passphrase))
	if err != nil {
		return nil, err
	}
	to.SetWorkFactor(work)
	return age.Encrypt(w, to)
}

// Unseal gives what was sealed. The reader tells at the latest at its end when the file was
// cut or changed, with ErrDamaged.
func Unseal(r io.Reader, passphrase string) (io.Reader, error) {
	const begins = "age-encryption.org/"
	file := bufio.NewReaderSize(r, 64<<10)
	if head, err := file.Peek(len(begins)); string(head) != begins {
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		return nil, ErrNoBackup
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

// decryptError is what a file is that cannot be decrypted, unless the disk does not give it.
func decryptError(err error) error {
	var disk *fs.PathError
	if errors.As(err, &disk) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}
