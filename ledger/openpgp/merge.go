package openpgp

import (
	"fmt"
	"slices"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// Merge unites the copies of each key, as importing them into GnuPG does: a revocation in any copy holds, and the
// newest self-signature sets the expiry. The keys stay in the order of their first copies.
func Merge(keys ...*Key) ([]*Key, error) {
	var merged []*Key
	copies := map[string][]*Key{}
	for _, k := range keys {
		id := k.Fingerprint()
		if copies[id] == nil {
			merged = append(merged, k)
		}
		copies[id] = append(copies[id], k)
	}
	for i, k := range merged {
		one, err := mergeCopies(copies[k.Fingerprint()])
		if err != nil {
			return nil, fmt.Errorf("%w that can be used: merging the copies of %s: %w", ErrNoKey, k.Fingerprint(), err)
		}
		merged[i] = one
	}
	return merged, nil
}

// mergeCopies returns a key with each distinct packet of copies, which have the same primary key.
func mergeCopies(copies []*Key) (*Key, error) {
	if len(copies) == 1 {
		return copies[0], nil
	}
	var raw []byte
	for _, k := range copies {
		raw = append(raw, k.packets...)
	}
	groups, err := keyGroups(raw)
	if err != nil {
		return nil, err
	}
	// A section is the primary key, a user ID or a subkey, followed by its signatures.
	type packetID struct {
		tag      uint8
		contents string
	}
	var (
		order    []packetID
		section  packetID
		sections = map[packetID][]*packet.OpaquePacket{}
		seen     = map[[2]packetID]bool{}
	)
	for _, p := range slices.Concat(groups...) {
		id := packetID{p.Tag, string(p.Contents)}
		if p.Tag == tagPublicKey {
			id.contents = "" // one fingerprint can have several encodings
		}
		if p.Tag != tagSignature {
			section = id
		}
		if sections[section] == nil {
			order = append(order, section)
		}
		if at := [2]packetID{section, id}; !seen[at] {
			seen[at] = true
			sections[section] = append(sections[section], p)
		}
	}
	var head, subkeys []*packet.OpaquePacket // subkeys come last (RFC 9580, section 10.1)
	for _, id := range order {
		if id.tag == tagPublicSubkey {
			subkeys = append(subkeys, sections[id]...)
		} else {
			head = append(head, sections[id]...)
		}
	}
	return readKey(append(head, subkeys...))
}
