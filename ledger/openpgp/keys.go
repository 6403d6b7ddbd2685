package openpgp

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	pgp "github.com/ProtonMail/go-crypto/openpgp/v2"

	"github.com/dockchains/dockchain/internal/typed"
)

// MaxKeys bounds a file of keys in bytes. The keyring of Debian's developers has 28 MB.
const MaxKeys = 64 << 20

// Key is an OpenPGP public key with its user IDs and subkeys. It is safe for concurrent use.
type Key struct {
	components []componentKey // the primary key, followed by its subkeys
	names      []string
	packets    []byte // the key in binary form, without third-party certifications
}

// Packet tags (RFC 9580, section 5).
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

// ReadKeys parses all keys in an armored, binary or keybox file. It fails if any key is unreadable, because skipping a
// key would make its signatures appear to be missing. Copies of one key are merged.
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
	for i, group := range groups {
		k, err := readKey(group)
		if err != nil {
			return nil, fmt.Errorf("%w that can be used: key %d of %d in the file: %w", ErrNoKey, i+1, len(groups), err)
		}
		keys = append(keys, k)
	}
	return Merge(keys...)
}

// dearmor returns the OpenPGP packets of all ASCII-armored blocks in b, or b itself if it is not armored. kinds lists
// the allowed block types. Returned errors wrap the sentinel passed as the none argument.
func dearmor(b []byte, none error, kinds ...string) ([]byte, error) {
	if text, err := typed.Decode(b); err == nil && strings.Contains(text, "-----BEGIN PGP ") {
		b = []byte(text) // PowerShell writes the output of gpg in UTF-16
	}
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

// keyGroups splits a packet stream into one group of packets per primary key.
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
		if picture || (p.Tag == tagSignature && !isSelfSignature(p, primary)) {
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

// isSelfSignature reports whether p names primary as its issuer. It is used to drop third-party certifications, which
// can run to thousands of lines.
func isSelfSignature(p *packet.OpaquePacket, primary *packet.PublicKey) bool {
	parsed, err := p.Parse()
	if err != nil {
		return false
	}
	s, ok := parsed.(*packet.Signature)
	return ok && s.CheckKeyIdOrFingerprint(primary)
}

// Fingerprint returns the primary key's fingerprint in upper-case hex.
func (k *Key) Fingerprint() string { return k.components[0].fingerprint() }

// Fingerprints returns the fingerprints of the primary key and all subkeys.
func (k *Key) Fingerprints() []string {
	all := make([]string, len(k.components))
	for i := range k.components {
		all[i] = k.components[i].fingerprint()
	}
	return all
}

// Names returns the key's user IDs, such as "Alice <alice@example.org>".
func (k *Key) Names() []string { return slices.Clone(k.names) }

// Armor returns the key in ASCII armor, without third-party certifications.
func (k *Key) Armor() string {
	var b strings.Builder
	w, err := armor.Encode(&b, pgp.PublicKeyType, nil)
	if err == nil {
		_, _ = w.Write(k.packets) // writing to a strings.Builder cannot fail
		_ = w.Close()
	}
	return b.String() + "\n"
}

// State returns why k cannot make valid signatures at the time now, or nil if it can. It also considers subkeys: many
// users renew a signing subkey yearly, so an old copy of their key is unusable even though the primary key never
// expires.
func (k *Key) State(now time.Time) *Fault {
	if f := k.components[0].state(now); f != nil {
		return f
	}
	why := &Fault{Unfit, "it cannot sign files; ask for a key that can"}
	var last time.Time // latest expiry among the signing keys, which is the one to report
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

// IsRevoked reports whether the primary key, not just a subkey, is revoked.
func (k *Key) IsRevoked() bool { return k.components[0].revoked }

// HasRevocation reports whether the primary key or any subkey is revoked.
func (k *Key) HasRevocation() bool {
	return slices.ContainsFunc(k.components, func(c componentKey) bool { return c.revoked })
}
