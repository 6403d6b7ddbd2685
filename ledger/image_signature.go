package ledger

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"
)

// SignaturePredicate is the predicate type of an Attest that signs an image from any registry or author. Programs that
// do not know the type treat it as a generic attestation. The predicate is
//
//	{"repository":"quay.io/org/app","role":"qa","comment":"tested","openpgp":"<base64>"}
//
// Only repository is required. Without openpgp, the signer is the log's author. Otherwise openpgp is a detached
// signature of [ImageSignature.Text], and the signer is that key's owner, whichever log holds the entry.
const SignaturePredicate = "https://github.com/dockchains/dockchain/signature/v1"

// MaxRepository bounds the name of a repository, with its registry or author, in bytes.
const MaxRepository = 400

// MaxOpenPGP bounds an OpenPGP signature in bytes.
const MaxOpenPGP = 16 << 10

// maxSignature is the maximum size of a signature predicate in bytes. JSON escaping can expand a comment sixfold.
const maxSignature = MaxRepository + MaxRole + 6*MaxReason + (MaxOpenPGP+2)/3*4 + 100

// ImageSignature is a signature of an image. It is valid only for the named repository.
type ImageSignature struct {
	Repository string // AUTHOR-ID/REPO, or HOST/REPO with docker.io for Docker Hub
	Digest     digest.Digest
	Role       string // the signer's role, such as "qa"; see [Endorse]
	Comment    string
	OpenPGP    []byte // optional detached OpenPGP signature of the document that Text returns
}

// signaturePredicate is the JSON form of an ImageSignature. The field order is part of the format.
type signaturePredicate struct {
	Repository string `json:"repository"`
	Role       string `json:"role,omitempty"`
	Comment    string `json:"comment,omitempty"`
	OpenPGP    []byte `json:"openpgp,omitempty"`
}

// remarks is the JSON object under the key "optional" in a simple signing document, the signature format of podman and
// cosign. The field order is part of the format.
type remarks struct {
	Comment string `json:"comment,omitempty"`
	Role    string `json:"role,omitempty"`
}

// Text returns the document that OpenPGP keys sign, in the simple signing format of podman and cosign
// (containers/image, docs/containers-signature.5.md).
func (s ImageSignature) Text() []byte {
	optional, err := json.Marshal(remarks{s.Comment, s.Role})
	if err != nil {
		optional = []byte("{}") // unreachable: strings always encode
	}
	return fmt.Appendf(nil,
		`{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},`+
			`"type":"atomic container signature"},"optional":%s}`,
		s.Repository, s.Digest, optional)
}

// Attest encodes the signature as a log statement.
func (s ImageSignature) Attest() (*Attest, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	predicate, err := json.Marshal(signaturePredicate{s.Repository, s.Role, s.Comment, s.OpenPGP})
	if err != nil {
		return nil, err
	}
	name := s.Repository
	if len(name) > MaxTitle {
		name = name[len(name)-MaxTitle:]
	}
	return &Attest{Name: name, Subject: s.Digest, PredicateType: SignaturePredicate, Predicate: predicate}, nil
}

func (s ImageSignature) check() error {
	if len(s.OpenPGP) > MaxOpenPGP {
		return fmt.Errorf("%w: an OpenPGP signature of %d bytes, the limit is %d", ErrTooLarge, len(s.OpenPGP), MaxOpenPGP)
	}
	return cmp.Or(
		checkField(isRepository(s.Repository), "signed repository %q: use AUTHOR-ID/REPO or HOST/REPO", clip(s.Repository)),
		checkField(isDigest(s.Digest), "signed image: use a digest"),
		checkRemarks(s.Role, s.Comment),
	)
}

// isRepository reports whether s has the form OWNER/NAME and only characters that need no escaping.
func isRepository(s string) bool {
	root, name, ok := strings.Cut(s, "/")
	return ok && root != "" && name != "" && len(s) <= MaxRepository &&
		allBytes(s, func(c byte) bool { return isLower(c) || strings.IndexByte("_.-/:[]", c) >= 0 })
}

var errNoSignature = errors.New("it signs no image")

// SignatureIn decodes the image signature in a. It accepts only the exact encoding of [ImageSignature.Attest].
func SignatureIn(a *Attest) (ImageSignature, error) {
	var p signaturePredicate
	if a.PredicateType != SignaturePredicate || a.Content != nil || len(a.Predicate) > maxSignature {
		return ImageSignature{}, errNoSignature
	}
	if err := json.Unmarshal(a.Predicate, &p); err != nil {
		return ImageSignature{}, errNoSignature
	}
	s := ImageSignature{p.Repository, a.Subject, p.Role, p.Comment, p.OpenPGP}
	again, err := s.Attest()
	if err != nil || again.Name != a.Name || !bytes.Equal(again.Predicate, a.Predicate) {
		return ImageSignature{}, errNoSignature
	}
	return s, nil
}
