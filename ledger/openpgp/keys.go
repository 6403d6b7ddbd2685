package openpgp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	pgp "github.com/ProtonMail/go-crypto/openpgp/v2"
)

// MaxKeys bounds a file of keys in bytes. The keyring of Debian's developers has 28 MB.
const MaxKeys = 64 << 20

// Key is what one person publishes: a primary key, its names and its subkeys. It is safe for
// concurrent use.
type Key struct {
	components []componentKey // the primary key is the first
	names      []string
	packets    []byte // without what others certified
}

// Numbers of packets (RFC 9580, section 5).
const (
	tagSignature     = 2
	tagSecretKey     = 5
	tagPublicKey     = 6
	tagSecretSubkey  = 7
	tagMarker        = 10
	tagTrust         = 12
	tagPublicSubkey  = 14
	tagUserAttribute = 17
	tagPadding       = 21
)

// ReadKeys reads all keys of a file, armored or not. One that cannot be read fails all of
// them: with it, a signature would be missing that is there.
func ReadKeys(b []byte) ([]*Key, error) {
	if len(b) > MaxKeys {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrNoKey, len(b), MaxKeys)
	}
	raw, boxed, err := readKeybox(b)
	if err == nil && !boxed {
		raw, err = dearmor(b, ErrNoKey, pgp.PublicKeyType, pgp.PrivateKeyType)
	}
	if err != nil {
		return nil, err
	}
	groups, err := keyGroups(raw)
	if err != nil {
		return nil, err
	}
	var keys []*Key
	known := map[string]bool{}
	for i, group := range groups {
		k, err := readKey(group)
		if err != nil {
			return nil, fmt.Errorf("%w that can be used: key %d of %d in the file: %w", ErrNoKey, i+1, len(groups), err)
		}
		if !known[k.Fingerprint()] {
			known[k.Fingerprint()] = true
			keys = append(keys, k)
		}
	}
	return keys, nil
}

// dearmor gives the packets of a file, of all armored blocks in it if it has any.
func dearmor(b []byte, none error, kinds ...string) ([]byte, error) {
	b = decodeUTF16(b)
	if !bytes.Contains(b, []byte("-----BEGIN PGP ")) {
		return b, nil
	}
	var all []byte
	for rest := b; ; {
		at := bytes.Index(rest, []byte("-----BEGIN PGP "))
		if at < 0 {
			return all, nil
		}
		end := bytes.Index(rest[at:], []byte("-----END PGP "))
		if end < 0 {
			return nil, fmt.Errorf("%w: its last lines are missing", none)
		}
		end += at
		if line := bytes.IndexByte(rest[end:], '\n'); line >= 0 {
			end += line + 1
		} else {
			end = len(rest)
		}
		block, err := armor.Decode(bytes.NewReader(rest[at:end]))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", none, err)
		}
		if !slices.Contains(kinds, block.Type) {
			return nil, fmt.Errorf("%w: it is a %s", none, block.Type)
		}
		packets, err := io.ReadAll(block.Body)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", none, err)
		}
		all, rest = append(all, packets...), rest[end:]
	}
}

// decodeUTF16 reads UTF-16, in which the shell of Windows writes what gpg prints.
func decodeUTF16(b []byte) []byte {
	var order binary.ByteOrder = binary.LittleEndian
	switch {
	case bytes.HasPrefix(b, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	case !bytes.HasPrefix(b, []byte{0xff, 0xfe}):
		return b
	}
	units := make([]uint16, len(b)/2-1)
	for i := range units {
		units[i] = order.Uint16(b[2*i+2:])
	}
	return []byte(string(utf16.Decode(units)))
}

// keyGroups takes a file apart into the packets of each key.
func keyGroups(raw []byte) (groups [][]*packet.OpaquePacket, err error) {
	packets := packet.NewOpaqueReader(bytes.NewReader(raw))
	for {
		p, err := packets.Next()
		switch {
		case errors.Is(err, io.EOF) && len(groups) > 0:
			return groups, nil
		case err != nil:
			return nil, fmt.Errorf("%w: %w", ErrNoKey, err)
		case p.Tag == tagSecretKey, p.Tag == tagSecretSubkey:
			return nil, ErrPrivate
		case p.Tag == tagPublicKey:
			groups = append(groups, nil)
		case p.Tag == tagMarker, p.Tag == tagTrust, p.Tag == tagPadding:
			continue
		case len(groups) == 0:
			return nil, ErrNoKey
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], p)
	}
}

func readKey(group []*packet.OpaquePacket) (*Key, error) {
	first, err := group[0].Parse()
	if err != nil {
		return nil, err
	}
	primary, ok := first.(*packet.PublicKey)
	if !ok {
		return nil, errors.New("it does not begin with a public key")
	}
	var own bytes.Buffer
	picture := false
	for _, p := range group {
		if p.Tag != tagSignature {
			picture = p.Tag == tagUserAttribute
		}
		if picture || p.Tag == tagSignature && !isSelfSignature(p, primary) {
			continue
		}
		if err := p.Serialize(&own); err != nil {
			return nil, err
		}
	}
	k := &Key{packets: own.Bytes()}
	entity, err := pgp.ReadEntity(packet.NewReader(bytes.NewReader(k.packets)))
	if err == nil {
		k.components = componentsOf(entity)
		for name := range entity.Identities {
			k.names = append(k.names, name)
		}
		slices.Sort(k.names)
	}
	if k.components == nil {
		k.components = unsignedComponents(group)
	}
	return k, nil
}

// isSelfSignature tells whether a signature in a key was made by that key. What others certify
// would make thousands of lines of some.
func isSelfSignature(p *packet.OpaquePacket, primary *packet.PublicKey) bool {
	parsed, err := p.Parse()
	if err != nil {
		return false
	}
	s, ok := parsed.(*packet.Signature)
	return ok && s.CheckKeyIdOrFingerprint(primary)
}

// Fingerprint is that of the primary key, in upper-case hexadecimal digits.
func (k *Key) Fingerprint() string { return k.components[0].fingerprint() }

// Fingerprints are those of the primary key and the subkeys: of any key that may be named
// by a signature.
func (k *Key) Fingerprints() []string {
	all := make([]string, len(k.components))
	for i := range k.components {
		all[i] = k.components[i].fingerprint()
	}
	return all
}

// Names are what the key calls its owner: "Alice <alice@example.org>".
func (k *Key) Names() []string { return slices.Clone(k.names) }

// Packets are the key, not armored, without what others certified.
func (k *Key) Packets() []byte { return k.packets }

// Armor writes the key out as text, without what others certified.
func (k *Key) Armor() string {
	var b strings.Builder
	w, err := armor.Encode(&b, pgp.PublicKeyType, nil)
	if err == nil {
		_, _ = w.Write(k.packets) // a strings.Builder takes all
		_ = w.Close()
	}
	return b.String() + "\n"
}

// State is why nothing counts that the key signs, or nil. Many sign by a subkey that is renewed each
// year: without one that is good, an old copy of a key is of no use, though the key itself never ends.
func (k *Key) State(now time.Time) *Fault {
	if f := k.components[0].state(now); f != nil {
		return f
	}
	why := &Fault{Unfit, "it cannot sign files; ask for a key that can"}
	var last time.Time // that a part ended, which is the one to ask for
	for i := range k.components {
		p := &k.components[i]
		if !p.canSign {
			continue
		}
		f := p.state(now)
		if f == nil {
			return nil
		}
		if why.Word == Unfit || p.expires.After(last) {
			why, last = f, p.expires
		}
	}
	return why
}

// IsRevoked tells whether its owner took the whole key back, and not only a subkey.
func (k *Key) IsRevoked() bool { return k.components[0].revoked }
