package sealed

import (
	"bytes"
	"errors"
	"io"

	"filippo.io/age"
)

// MaxDocument bounds a sealed file, in bytes.
const MaxDocument = 64 << 10

// Encrypt encrypts plain to the given X25519 recipients ("age1…") and returns the age file.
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

// Decrypt decrypts an age file with an identity.
func Decrypt(box []byte, with age.Identity) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(box), with)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// FileKey decrypts the header of an age file and returns its symmetric file key.
func FileKey(box []byte, with age.Identity) ([]byte, error) {
	header, err := age.ExtractHeader(bytes.NewReader(box))
	if err != nil {
		return nil, err
	}
	return age.DecryptHeader(header, with)
}

// DecryptWithKey decrypts an age file with its file key.
func DecryptWithKey(box, key []byte) ([]byte, error) {
	return Decrypt(box, age.NewInjectedFileKeyIdentity(key))
}
