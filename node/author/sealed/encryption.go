package sealed

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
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

// AddRecipient returns a copy of the age file box that one more recipient can decrypt. key is its file key. The other
// recipients and the payload stay. The age package cannot edit a header, so this follows https://c2sp.org/age#header.
func AddRecipient(box, key []byte, to *age.X25519Recipient) ([]byte, error) {
	stanzas, rest, _ := bytes.Cut(box, []byte("\n--- "))
	_, payload, ok := bytes.Cut(rest, []byte("\n"))
	if !ok {
		return nil, errors.New("not an age file")
	}
	added, err := to.Wrap(key)
	if err != nil {
		return nil, err
	}
	macKey, err := hkdf.Key(sha256.New, key, nil, "header", sha256.Size)
	if err != nil {
		return nil, err
	}
	encode, s := base64.RawStdEncoding.EncodeToString, added[0] // X25519 has one stanza, whose body fits on one line
	header := fmt.Appendf(nil, "%s\n-> %s %s\n%s\n---", stanzas, s.Type, s.Args[0], encode(s.Body))
	mac := hmac.New(sha256.New, macKey)
	mac.Write(header)
	return fmt.Appendf(header, " %s\n%s", encode(mac.Sum(nil)), payload), nil
}
