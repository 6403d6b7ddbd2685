package openpgp

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// Constants of GnuPG's keybox format (pubring.kbx; see kbx/keybox-blob.c in GnuPG). A keybox is a sequence of blobs,
// each starting with its length and type. The first blob holds the magic string. OpenPGP blobs give the offset and
// length of their key data.
const (
	keyboxMagic   = "KBXf"
	keyboxMagicAt = 8
	keyboxOpenPGP = 2
	keyboxHead    = 16
)

// readKeybox returns the packets of all OpenPGP keys in a GnuPG keybox. ok is false if b is not a keybox.
func readKeybox(b []byte) (packets []byte, ok bool, err error) {
	if len(b) < keyboxHead || string(b[keyboxMagicAt:keyboxMagicAt+len(keyboxMagic)]) != keyboxMagic {
		return nil, false, nil
	}
	var all bytes.Buffer
	for len(b) > 0 {
		if len(b) < 5 {
			return nil, true, fmt.Errorf("%w: the keybox is cut short", ErrNoKey)
		}
		size := uint64(binary.BigEndian.Uint32(b))
		if size < 5 || size > uint64(len(b)) {
			return nil, true, fmt.Errorf("%w: the keybox is cut short", ErrNoKey)
		}
		blob := b[:size]
		b = b[size:]
		if blob[4] != keyboxOpenPGP {
			continue
		}
		if len(blob) < keyboxHead {
			return nil, true, fmt.Errorf("%w: the keybox is cut short", ErrNoKey)
		}
		at, n := uint64(binary.BigEndian.Uint32(blob[8:])), uint64(binary.BigEndian.Uint32(blob[12:]))
		if at+n > size {
			return nil, true, fmt.Errorf("%w: a key lies outside the keybox", ErrNoKey)
		}
		all.Write(blob[at : at+n])
	}
	return all.Bytes(), true, nil
}
