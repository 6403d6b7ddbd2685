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
	// maxSalted is the maximum number of salted (version 6) signatures verified for the same data. Each salt requires
	// hashing the data once more.
	maxSalted = 8
)

// Signature is a detached OpenPGP signature. Its claimed issuer is unverified until [Key.Check] succeeds.
type Signature struct {
	packet *packet.Signature
	raw    []byte
}

// ReadSignatures parses the detached signatures in an armored or binary file. It skips unsupported signatures, and
// fails if no others remain.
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
			unknown = err // reported only if no signature is readable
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

// Bytes returns the signature in binary form.
func (s *Signature) Bytes() []byte { return s.raw }

// Signer returns the claimed issuer: a full fingerprint, a 16-digit key ID, or "" if the signature names none.
func (s *Signature) Signer() string {
	switch {
	case len(s.packet.IssuerFingerprint) > 0:
		return fmt.Sprintf("%X", s.packet.IssuerFingerprint)
	case s.packet.IssuerKeyId != nil:
		return fmt.Sprintf("%016X", *s.packet.IssuerKeyId)
	}
	return ""
}

// By reports whether s names k or one of its subkeys as its issuer. It does not verify s.
func (s *Signature) By(k *Key) bool { return k.issuer(s) != nil }

// hashParams is the hash algorithm and salt that a signature uses. Only version 6 signatures have a salt.
type hashParams struct {
	hash crypto.Hash
	salt string
}

func (s *Signature) hashParams() hashParams {
	return hashParams{s.packet.Hash, string(s.packet.Salt())}
}

// Data hashes the signed bytes that are written to it, once for all signatures.
type Data struct{ sums map[hashParams]hash.Hash }

// Over returns a Data that computes the hashes needed to verify signatures.
func Over(signatures ...*Signature) *Data {
	d := &Data{map[hashParams]hash.Hash{}}
	salted := 0
	for _, s := range signatures {
		how := s.hashParams()
		if _, known := d.sums[how]; known || weakHash(how.hash) || (how.salt != "" && salted >= maxSalted) {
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
		_, _ = h.Write(b) // writing to a hash cannot fail
	}
	return len(b), nil
}

// sum returns a copy of the hash state needed to verify s.
func (d *Data) sum(s *Signature) (hash.Hash, error) {
	h, ok := d.sums[s.hashParams()]
	if !ok {
		return nil, errors.New("the data was not hashed with its algorithm and salt")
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

// issuer returns the primary key or subkey that s names as its issuer, or nil.
func (k *Key) issuer(s *Signature) *componentKey {
	for i := range k.components {
		if s.packet.CheckKeyIdOrFingerprint(k.components[i].public) {
			return &k.components[i]
		}
	}
	return nil
}

// Check returns nil if s is k's signature of the bytes written to data and is valid at the time now. Otherwise it
// returns the reason.
func (k *Key) Check(s *Signature, data *Data, now time.Time) *Fault {
	return k.check(s, data, now, now)
}

// CheckDated is like [Key.Check], but also accepts a signature made before its key expired. The outlived result is
// true in that case. The made callback must return a time before which the signature provably existed. Revoked keys,
// weak keys and expired signatures are always rejected.
func (k *Key) CheckDated(s *Signature, data *Data, now time.Time, made func() time.Time) (f *Fault, outlived bool) {
	if f = k.check(s, data, now, now); f == nil || f.Word != Expired || k.check(s, data, now, made()) != nil {
		return f, false
	}
	return nil, true
}

// check implements Check. It evaluates the key's expiry at the time then, and the signature's expiry at the time now.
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
