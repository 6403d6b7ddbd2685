// Package archive saves and signs image archives, and loads them into the Docker Engine if they have enough trusted
// signatures. Signatures are detached OpenPGP files next to the archive, as from gpg --detach-sign:
//
//	debian.tar
//	debian.tar.6FD2ECE3.sig
//	debian.tar.5FD1E0E3.asc
//
// A signature covers the archive's bytes, before or after compression, and so also its image names. The archive is
// read once, and hashed while it streams to the Engine. The tar trailer, without which the Engine creates no image, is
// sent only after the signatures are verified.
//
// [CheckProof] judges an archive by the signatures in a proof from authors' logs instead.
package archive

import (
	"errors"
)

var (
	// ErrTooFew means that too few trusted people signed the archive.
	ErrTooFew = errors.New("too few signatures")
	// ErrNotOne means that a tar that should hold one image archive and its signatures has several archives, or none.
	ErrNotOne = errors.New("it does not contain exactly one archive")
	// ErrNotCounted means that a newly made signature would fail verification.
	ErrNotCounted = errors.New("the signature would not count")
	// ErrSigned means that saving would overwrite an archive that has signatures.
	ErrSigned = errors.New("it is already signed, and saving it again would change it")
)
