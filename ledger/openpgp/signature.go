package openpgp

import (
	"bytes"
	"crypto"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	pgp "github.com/ProtonMail/go-crypto/openpgp/v2"
)

const (
	// MaxSignatures bounds a file of detached signatures in bytes.
	MaxSignatures = 1 << 20
	// maxSalted bounds how many times data is hashed for signatures with salt.
	maxSalted = 8
)

// Signature is a detached one. It says by itself who made it, which only [Key.Check]
// finds out to be true.
type Signature struct {
	packet *packet.Signature
	raw    []byte
}

// ReadSignatures reads the detached signatures of a file, armored or not. Those of kinds that
// nobody makes any more, or not yet, are left out where there are others.
func ReadSignatures(b []byte) ([]*Signature, error) {
	if len(b) > MaxSignatures {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrNoSignature, len(b), MaxSignatures)
	}
	raw, err := dearmor(b, ErrNoSignature, pgp.SignatureType)
	if err != nil {
		return nil, err
	}
	var all []*Signature
	var unknown error
	packets := packet.NewOpaqueReader(bytes.NewReader(raw))
	for {
		p, err := packets.Next()
		if errors.Is(err, io.EOF) && len(all) > 0 {
			return all, nil
		}
		if errors.Is(err, io.EOF) && unknown != nil {
			return nil, fmt.Errorf("%w that can be read: %w", ErrNoSignature, unknown)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoSignature, err)
		}
		if p.Tag == tagMarker || p.Tag == tagPadding {
			continue
		}
		parsed, err := p.Parse()
		if other := pgperrors.UnsupportedError(""); errors.As(err, &other) && p.Tag == tagSignature {
			unknown = err // which is in nobody's way
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoSignature, err)
		}
		s, ok := parsed.(*packet.Signature)
		if !ok {
			return nil, ErrNoSignature
		}
		var own bytes.Buffer
		if err := p.Serialize(&own); err != nil {
			return nil, err
		}
		all = append(all, &Signature{s, own.Bytes()})
	}
}

// Bytes are the signature, not armored.
func (s *Signature) Bytes() []byte { return s.raw }

// Signer is who made it, as it says: a whole fingerprint, or the last 16 digits of one.
func (s *Signature) Signer() string {
	switch {
	case len(s.packet.IssuerFingerprint) > 0:
		return fmt.Sprintf("%X", s.packet.IssuerFingerprint)
	case s.packet.IssuerKeyId != nil:
		return fmt.Sprintf("%016X", *s.packet.IssuerKeyId)
	}
	return ""
}

// By tells whether a signature says that the key, or a subkey of it, made it.
func (s *Signature) By(k *Key) bool { return k.issuer(s) != nil }

// hashParams is one way to hash data. Signatures of version 6 have salt, each its own.
type hashParams struct {
	hash crypto.Hash
	salt string
}

func (s *Signature) hashParams() hashParams {
	return hashParams{s.packet.Hash, string(s.packet.Salt())}
}

// Data hashes the signed bytes that are written to it, once for all signatures.
type Data struct{ sums map[hashParams]hash.Hash }

// Over prepares to hash what these signatures are about.
func Over(signatures ...*Signature) *Data {
	d := &Data{map[hashParams]hash.Hash{}}
	salted := 0
	for _, s := range signatures {
		how := s.hashParams()
		if _, known := d.sums[how]; known || weakHash(how.hash) || how.salt != "" && salted >= maxSalted {
			continue
		}
		h, err := s.packet.PrepareVerify()
		if err != nil {
			continue
		}
		d.sums[how] = h
		if how.salt != "" {
			salted++
		}
	}
	return d
}

func (d *Data) Write(b []byte) (int, error) {
	for _, h := range d.sums {
		_, _ = h.Write(b) // hashes take all
	}
	return len(b), nil
}

// sum is the hash so far, to go on with.
func (d *Data) sum(s *Signature) (hash.Hash, error) {
	h, ok := d.sums[s.hashParams()]
	if !ok {
		return nil, errors.New("nothing was hashed in the way that it needs")
	}
	again, ok := h.(hash.Cloner)
	if !ok {
		return nil, errors.New("its kind of hash is not supported")
	}
	return again.Clone()
}

func weakHash(h crypto.Hash) bool {
	return h == crypto.MD5 || h == crypto.SHA1 || h == crypto.RIPEMD160
}

// issuer finds the key that a signature says to be by: the primary one, or a subkey.
func (k *Key) issuer(s *Signature) *componentKey {
	for i := range k.components {
		if s.packet.CheckKeyIdOrFingerprint(k.components[i].public) {
			return &k.components[i]
		}
	}
	return nil
}

// Check is why a signature by this key on what was written to data does not count now, or
// nil where it does.
func (k *Key) Check(s *Signature, data *Data, now time.Time) *Fault {
	return k.check(s, data, now, now)
}

// CheckDated is Check for a signature that may have outlived its key. If the key has expired, made is asked for a time
// before which the signature is proven to have existed. Revoked and weak keys never count, nor does a signature whose own
// time is over.
func (k *Key) CheckDated(s *Signature, data *Data, now time.Time, made func() time.Time) (f *Fault, outlived bool) {
	if f = k.check(s, data, now, now); f == nil || f.Word != Expired || k.check(s, data, now, made()) != nil {
		return f, false
	}
	return nil, true
}

// check judges the key as it was at some time.
func (k *Key) check(s *Signature, data *Data, now, then time.Time) *Fault {
	made := k.issuer(s)
	if made == nil {
		return &Fault{Unfit, "it was made with another key"}
	}
	if weakHash(s.packet.Hash) {
		return &Fault{Weak, fmt.Sprintf("it uses %v; ask for one with SHA-256", s.packet.Hash)}
	}
	if s.packet.SigType != packet.SigTypeBinary {
		return &Fault{Unfit, "it is a text signature, which lets some bytes change; gpg --no-textmode --detach-sign makes one for files"}
	}
	sum, err := data.sum(s)
	if err != nil {
		return &Fault{Unfit, err.Error()}
	}
	if err := made.public.VerifySignature(sum, s.packet); err != nil {
		return &Fault{Altered, "this is not what was signed"}
	}
	if f := k.components[0].state(then); f != nil {
		return f
	}
	if f := made.state(then); f != nil {
		return f
	}
	if !made.canSign {
		return &Fault{Unfit, "the key that made it may not sign"}
	}
	if life := s.packet.SigLifetimeSecs; life != nil && *life != 0 {
		if at := s.packet.CreationTime.Add(time.Duration(*life) * time.Second); !now.Before(at) {
			return &Fault{Expired, "the signature was good until " + at.UTC().Format(time.DateOnly)}
		}
	}
	return nil
}
