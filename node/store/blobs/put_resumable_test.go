package blobs

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/opencontainers/go-digest"
)

func TestPutResumable(t *testing.T) {
	t.Parallel()
	s, key, d := newStore(t), digest.FromString("key"), digest.FromString("abcdef")
	for _, step := range []struct {
		read, kept string
		err        error
	}{
		{"abc", "abc", ErrSizeMismatch},
		{"ab", "abc", ErrSizeMismatch},
		{"abcd", "abcd", ErrSizeMismatch},
		{"abcdeX", "", ErrDigestMismatch},
		{"a", "a", ErrSizeMismatch},
		{"abcdef", "", nil},
	} {
		err := s.PutResumable(t.Context(), key, d, 6, iotest.OneByteReader(strings.NewReader(step.read)))
		if kept, _ := os.ReadFile(s.Partial(key)); string(kept) != step.kept || !errors.Is(err, step.err) {
			t.Errorf("%+v: kept %q, with the error %v", step, kept, err)
		}
	}
}
