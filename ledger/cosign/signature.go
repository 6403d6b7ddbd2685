package cosign

import (
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"
)

// Reasons for rejecting a signature.
var (
	ErrNotByKey   = errors.New("it was made with another key")
	ErrOtherImage = errors.New("it is for another image")
	// ErrUnreadable means that the signature is malformed or ambiguous.
	ErrUnreadable = errors.New("not a signature of cosign")
)

// Form identifies the kind of payload that a signature covers.
type Form string

// The forms of signatures.
const (
	// Simple is the old form: a document that names a repository and a digest
	// (https://github.com/sigstore/cosign/blob/main/specs/SIGNATURE_SPEC.md).
	Simple Form = "simple"
	// Statement is cosign's newer format: an in-toto statement in a DSSE envelope, which names a digest
	// (https://github.com/sigstore/cosign/blob/main/specs/BUNDLE_SPEC.md).
	Statement Form = "statement"
	// Bare is a signature made directly over the image manifest, with no separate payload document.
	Bare Form = "bare"
)

// Signature is an unverified cosign signature that is attached to an image in a registry.
type Signature struct {
	Form      Form   `json:"form"`
	Payload   []byte `json:"payload,omitempty"` // the document that was signed; Bare has none
	Signature []byte `json:"signature"`
}

// Check returns nil if s is k's signature of image d in repository, a canonical name such as docker.io/library/debian.
// Only Simple signatures name a repository; the other forms are valid in whichever repository stores them.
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

// CheckDigest returns nil if s is k's signature of the image with digest d. Like "cosign verify", and unlike
// [Signature.Check], it ignores which repository the signature names.
func (s Signature) CheckDigest(k *Key, d digest.Digest) error {
	repository, _ := s.subject(d) // Check reports errors
	return s.Check(k, repository, d)
}

// Names reports whether s could be a signature of image d. It does not verify the signature.
func (s Signature) Names(d digest.Digest) bool {
	if s.Form == Bare {
		return true // only verifying with the key can tell
	}
	of, err := s.subject(d)
	return err == nil && of != ""
}

// names returns an error unless the payload refers to image d in repository.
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

// anyRepository stands in for the repository name of a signed payload that names none.
const anyRepository = "*"

// subject returns the repository that the payload names, or "" if the payload is not about digest d.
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

// repositoryOf returns the canonical repository name of a Docker reference, without tag or digest. For example,
// "debian:12" becomes "docker.io/library/debian".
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
		path = name // a Docker Hub short name
	}
	if path == "" {
		return ""
	}
	if !strings.Contains(path, "/") {
		path = "library/" + path
	}
	return "docker.io/" + path
}
