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

// SignaturePredicate is the type of the Attest by which an author signs any image: one of
// another registry, or of an own or another author's repository. Whoever does not know the
// type takes it for another predicate. It is
//
//	{"repository":"quay.io/org/app","role":"qa","comment":"tested","openpgp":"<base64>"}
//
// where only the repository must be. Without openpgp, the author signs it with the entry.
// With it, the owner of an OpenPGP key does, whoever's log it is in: that is a detached
// signature on [ImageSignature.Text].
const SignaturePredicate = "https://github.com/dockchains/dockchain/signature/v1"

// MaxRepository bounds the name of a repository, with its registry or author, in bytes.
const MaxRepository = 400

// MaxOpenPGP bounds an OpenPGP signature in bytes.
const MaxOpenPGP = 16 << 10

// maxSignature bounds the predicate in bytes; a byte of a comment may be written with six.
const maxSignature = MaxRepository + MaxRole + 6*MaxReason + (MaxOpenPGP+2)/3*4 + 100

// ImageSignature signs an image in one repository, and counts for no other.
type ImageSignature struct {
	Repository string // AUTHOR-ID/REPO, or HOST/REPO with docker.io for Docker Hub
	Digest     digest.Digest
	Role       string // as of an [Endorse]
	Comment    string
	OpenPGP    []byte // optional
}

// signaturePredicate has the members of the predicate in their order.
type signaturePredicate struct {
	Repository string `json:"repository"`
	Role       string `json:"role,omitempty"`
	Comment    string `json:"comment,omitempty"`
	OpenPGP    []byte `json:"openpgp,omitempty"`
}

// remarks are what a signer says besides, with the members in their order.
type remarks struct {
	Comment string `json:"comment,omitempty"`
	Role    string `json:"role,omitempty"`
}

// Text is what OpenPGP keys sign: the document of simple signing, as podman and cosign
// have it too (containers/image, docs/containers-signature.5.md).
func (s ImageSignature) Text() []byte {
	optional, err := json.Marshal(remarks{s.Comment, s.Role})
	if err != nil {
		optional = []byte("{}") // two strings have no error
	}
	return fmt.Appendf(nil, `{"critical":{"identity":{"docker-reference":%q},"image":{"docker-manifest-digest":%q},"type":"atomic container signature"},"optional":%s}`, s.Repository, s.Digest, optional)
}

// Attest is the statement that says so in a log.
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

// isRepository: whose it is and a name, in characters that need no quotes anywhere.
func isRepository(s string) bool {
	root, name, ok := strings.Cut(s, "/")
	return ok && root != "" && name != "" && len(s) <= MaxRepository &&
		allBytes(s, func(c byte) bool { return isLower(c) || strings.IndexByte("_.-/:[]", c) >= 0 })
}

var errNoSignature = errors.New("it signs no image")

// SignatureIn reads what Attest wrote, and nothing that can be read in another way.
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
