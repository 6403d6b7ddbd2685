package cosign

import (
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"
)

// Why a signature does not count.
var (
	ErrNotByKey   = errors.New("it was made with another key")
	ErrOtherImage = errors.New("it is for another image")
	// ErrUnreadable: it says nothing, or something else to each reader.
	ErrUnreadable = errors.New("not a signature of cosign")
)

// Form is what a signature signs.
type Form string

// The forms of signatures.
const (
	// Simple is the old form: a document that names a repository and a digest
	// (https://github.com/sigstore/cosign/blob/main/specs/SIGNATURE_SPEC.md).
	Simple Form = "simple"
	// Statement is the new one: an in-toto statement in a DSSE envelope, which names a
	// digest (https://github.com/sigstore/cosign/blob/main/specs/BUNDLE_SPEC.md).
	Statement Form = "statement"
	// Bare signs the manifest itself.
	Bare Form = "bare"
)

// Signature is one that a registry has beside an image. Nothing of it was verified.
type Signature struct {
	Form      Form   `json:"form"`
	Payload   []byte `json:"payload,omitempty"` // the document that was signed; Bare has none
	Signature []byte `json:"signature"`
}

// Check is why the key did not sign an image of a repository, or nil. The repository is
// its one name, docker.io/library/debian. The old form counts for no other one; the new
// form names none, and counts where the image's registry has it.
func (s Signature) Check(k *Key, repository string, d digest.Digest) error {
	if s.Form == Bare {
		if !k.signedDigest(d, s.Signature) {
			return ErrNotByKey
		}
		return nil
	}
	message := s.Payload
	if s.Form == Statement {
		message = pae(s.Payload)
	}
	if !k.Verify(message, s.Signature) {
		return ErrNotByKey
	}
	return s.names(repository, d)
}

// CheckDigest is Check for an image in any repository, as cosign verify does it.
func (s Signature) CheckDigest(k *Key, d digest.Digest) error {
	repository, _ := s.subject(d) // Check reports errors
	return s.Check(k, repository, d)
}

// Names reports whether a signature can be for an image: one that is not need not be kept.
func (s Signature) Names(d digest.Digest) bool {
	if s.Form == Bare {
		return true // whoever tries its key finds out
	}
	of, err := s.subject(d)
	return err == nil && of != ""
}

// names says whether the document is for that image.
func (s Signature) names(repository string, d digest.Digest) error {
	of, err := s.subject(d)
	switch {
	case err != nil:
		return err
	case of == "":
		return fmt.Errorf("%w: it does not name %s", ErrOtherImage, d)
	case of != anyRepository && of != repository:
		return fmt.Errorf("%w: it names %.200s", ErrOtherImage, of)
	}
	return nil
}

// anyRepository is what a document names that names no repository.
const anyRepository = "*"

// subject gives the repository for whose image d a document is; "": it is for another digest.
func (s Signature) subject(d digest.Digest) (string, error) {
	switch s.Form {
	case Simple:
		c, err := parseSimplePayload(s.Payload)
		if err != nil || c.digest != d {
			return "", err
		}
		return c.repository, nil
	case Statement:
		names, err := readStatement(s.Payload, d)
		if err != nil || !names {
			return "", err
		}
		return anyRepository, nil
	}
	return "", fmt.Errorf("%w: its form is %.20q", ErrUnreadable, s.Form)
}

// repositoryOf is the one name of what docker calls a reference: without tag and digest, and
// Docker Hub's as docker.io/library/debian.
func repositoryOf(reference string) string {
	name, _, _ := strings.Cut(reference, "@")
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
		name = name[:i]
	}
	host, path, _ := strings.Cut(name, "/")
	switch lower := strings.ToLower(host); {
	case lower == "docker.io", lower == "index.docker.io", lower == "registry-1.docker.io":
	case strings.ContainsAny(host, ".:"), host == "localhost":
		return lower + "/" + path
	default:
		path = name // docker's own short names
	}
	if path == "" {
		return ""
	}
	if !strings.Contains(path, "/") {
		path = "library/" + path
	}
	return "docker.io/" + path
}
