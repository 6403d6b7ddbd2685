package sealed

import (
	"bytes"
	"errors"
	"io"

	"filippo.io/age"
)

// MaxDocument bounds a sealed file, in bytes.
const MaxDocument = 64 << 10

// Encrypt is an age file for some recipients, "age1…".
func Encrypt(plain []byte, recipients ...string) ([]byte, error) {
	var to []age.Recipient
	for _, text := range recipients {
		r, err := age.ParseX25519Recipient(text)
		if err != nil {
			return nil, err
		}
		to = append(to, r)
	}
	var b bytes.Buffer
	w, err := age.Encrypt(&b, to...)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(plain)
	err = errors.Join(err, w.Close())
	return b.Bytes(), err
}

// Decrypt reads such a file.
func Decrypt(box []byte, with age.Identity) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(box), with)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// FileKey finds the key of a file that is for an identity.
func FileKey(box []byte, with age.Identity) ([]byte, error) {
	header, err := age.ExtractHeader(bytes.NewReader(box))
	if err != nil {
		return nil, err
	}
	return age.DecryptHeader(header, with)
}

// DecryptWithKey reads a file with its key.
func DecryptWithKey(box, key []byte) ([]byte, error) {
	return Decrypt(box, age.NewInjectedFileKeyIdentity(key))
}
