package trustpolicy

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"
)

// Image is an image somewhere, after its bytes were hashed.
type Image struct {
	ID      digest.Digest   // in the Docker Engine; "": it is elsewhere
	Names   []string        // as docker images shows them
	Origins []string        // REPO@DIGEST: where Docker has it from, or pushed it to
	Root    digest.Digest   // of the manifest or index; "": its bytes could not be read
	Configs []digest.Digest // of its platforms
	// Altered is why its bytes are not what its config and manifest say.
	Altered error
	// Unread is why its bytes could not be read.
	Unread error
}

// Reader hashes images where they are, and keeps nothing of them.
type Reader interface {
	// Read hashes one image; source is as for publish.
	Read(ctx context.Context, source string, insecure bool, report func(item string, done, total int64)) (Image, error)
	// ReadEngine hashes what the Docker Engine has, and gives each image once, as soon as
	// it is known. Calls of found do not overlap.
	ReadEngine(ctx context.Context, report func(done, total int64), found func(Image)) error
}

// Verifier verifies.
type Verifier struct {
	*Room

	Reader Reader // nil: nothing but releases can be verified
	log    *slog.Logger
}

// NewVerifier makes a Verifier.
func NewVerifier(r *Room, reader Reader, log *slog.Logger) *Verifier {
	return &Verifier{Room: r, Reader: reader, log: log}
}
