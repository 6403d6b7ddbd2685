// Package blobs is a content-addressed file store.
//
//	DIR/blobs/sha256/<hex>           complete and verified, mode 0400
//	DIR/blobs/sha512/<hex>
//	DIR/staging/unsynced/<hex>       complete and verified, but not durable yet
//	DIR/staging/put/<random>         being written by Put and Ingest
//	DIR/staging/fetch/<alg>-<hex>    being downloaded; survives a restart
//	DIR/staging/upload/<scope>-<id>  being uploaded by a client; survives a restart
//
// DIR/blobs has the structure of the blobs directory of an OCI image layout
// (https://github.com/opencontainers/image-spec, image-layout.md).
//
// Any of these directories may be on another disk. If DIR/staging is not on the disk of DIR/blobs/sha256, the store
// uses DIR/blobs/.staging or DIR/blobs/sha256/.staging instead.
//
// Blobs appear atomically. The bytes are hashed while they are written to staging. If the digest matches, the file is
// synced and renamed into place, and its directory is synced. A crash leaves either no blob or a complete one, and at
// most a file in staging. Open removes torn writes and keeps partial downloads. Once a call has succeeded, the blob
// survives a power failure. A large file is synced while more of it arrives, so that the last sync does not limit a
// fast download (background_sync.go).
//
// The exception is [Store.AdoptUnsynced], for caches. Its blobs are read, counted and collected like any other, but
// stay in staging until [Store.Sync], or until they are stored again. Open hashes those that a crash has left there,
// and deletes those that do not match. To limit that work, writers wait for the disk once 2 GiB are unsynced. A power
// cut can thus lose a blob that is in the store, so code that promises to keep a blob that it found there must call
// [Store.Sync].
//
// Reads are not hashed. [Store.Check] detects later damage and sets the file aside, and a [Monitor] decides when to
// call it. Storing a blob again replaces a damaged file.
//
// [Store.Collect] garbage-collects blobs. Its caller decides which are referenced, and the store protects those in use
// ([Store.Use], [Lease]). [Limits] bounds the total size of all files.
//
// Optional work may borrow free space for temporary files ([Scratch]). Limits and [Usage] count that space as free, and
// a write that needs it ends the work first.
//
// Only sha256 and sha512 digests in lower-case hex are accepted. Anything else returns [ErrBadDigest] before it can
// become a path (CVE-2024-3727).
package blobs

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// Errors of this package. They are wrapped with the digest concerned.
var (
	ErrBadDigest      = errors.New("bad digest")
	ErrDigestMismatch = errors.New("content does not match its digest")
	ErrSizeMismatch   = errors.New("content does not have its size")

	ErrNoUpload       = errors.New("no such upload")
	ErrOffset         = errors.New("upload continues at another offset") // data does not start where the upload left off; see OffsetError
	ErrUploadBusy     = errors.New("upload is being written to")
	ErrTooManyUploads = errors.New("too many uploads under way")
)

// checkDigest returns ErrBadDigest unless d is a valid sha256 or sha512 digest, and so a safe file name.
func checkDigest(d digest.Digest) error {
	if len(d) > len("sha512:")+128 {
		return fmt.Errorf("%w: %d bytes long", ErrBadDigest, len(d))
	}
	if err := d.Validate(); err != nil {
		return fmt.Errorf("%w %q: %w", ErrBadDigest, string(d), err)
	}
	return checkAlgorithm(d.Algorithm())
}

func checkAlgorithm(a digest.Algorithm) error {
	if !slices.Contains(algorithms, a) {
		return fmt.Errorf("%w: algorithm %q", ErrBadDigest, string(a))
	}
	return nil
}

// noSpace wraps ENOSPC and EDQUOT errors in [api.ErrDiskFull].
func noSpace(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: %w", api.ErrDiskFull, err)
	}
	return err
}
