package mounts

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func FuzzTarServer(f *testing.F) {
	for _, op := range []byte{opInit, opGetattr, opOpen, opRead, opForget, 99} {
		f.Add(append([]byte{80, 0, 0, 0, op, 0, 0, 0}, bytes.Repeat([]byte{255}, 72)...))
	}
	s := &tarServer{read: func(into []byte, _ int64) (int, error) { return len(into), nil }}
	f.Fuzz(func(t *testing.T, request []byte) {
		reply := s.answer(request)
		if reply != nil && (int(binary.NativeEndian.Uint32(reply)) != len(reply) || len(reply) > 16+maxReadSize) {
			t.Errorf("a reply of %d bytes begins with %v", len(reply), reply[:16])
		}
	})
}
