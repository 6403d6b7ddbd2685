package note

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"
	"strings"

	"filippo.io/mldsa"
)

// maxSubtreeName is the maximum length of a name in a subtree/v1 message, whose length prefix is one byte.
const maxSubtreeName = 255

// subtreeMessage returns the bytes that a subtree/v1 cosignature of a complete tree signs:
//
//	label "subtree/v1\n\0", cosigner name (one-byte length prefix), time
//	(8 bytes), log origin (one-byte length prefix), start 0 and end (8 bytes
//	each), root (32 bytes)
//
// It returns false if text is not a checkpoint or a name is too long.
func subtreeMessage(cosigner, text string, at int64) ([]byte, bool) {
	origin, size, root, ok := treeOf(text)
	if !ok || origin == "" || len(origin) > maxSubtreeName || len(cosigner) > maxSubtreeName {
		return nil, false
	}
	b := append([]byte(nil), "subtree/v1\n\x00"...)
	b = append(append(b, byte(len(cosigner))), cosigner...)
	b = binary.BigEndian.AppendUint64(b, uint64(at))
	b = append(append(b, byte(len(origin))), origin...)
	b = binary.BigEndian.AppendUint64(b, 0)
	b = binary.BigEndian.AppendUint64(b, size)
	return append(b, root...), true
}

// treeOf parses the origin, size and root lines of a checkpoint.
func treeOf(text string) (origin string, size uint64, root []byte, ok bool) {
	lines := strings.SplitN(text, "\n", 4)
	if len(lines) < 4 {
		return "", 0, nil, false
	}
	size, err := strconv.ParseUint(lines[1], 10, 63)
	if err != nil || strconv.FormatUint(size, 10) != lines[1] {
		return "", 0, nil, false
	}
	root, err = strictBase64.DecodeString(lines[2])
	return lines[0], size, root, err == nil && len(root) == sha256.Size
}

// verifySubtree reports whether sig is k's ML-DSA-44 cosignature of the checkpoint text, made at the given Unix time.
func (k Key) verifySubtree(text string, at int64, sig []byte) bool {
	msg, ok := subtreeMessage(k.Name, text, at)
	if !ok || len(sig) != mldsa.MLDSA44SignatureSize {
		return false
	}
	public, err := mldsa.NewPublicKey(mldsa.MLDSA44(), []byte(k.MLDSA))
	return err == nil && mldsa.Verify(public, msg, sig, nil) == nil
}
