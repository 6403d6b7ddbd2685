package ledger

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
)

var signedImage = ImageSignature{Repository: "quay.io/org/app", Digest: digest.FromString("image")}

func TestImageSignature(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]ImageSignature{
		"plain":         signedImage,
		"of a port":     {Repository: "[::1]:5000/app", Digest: signedImage.Digest},
		"of an author":  {Repository: "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku" + "/org/app_x", Digest: signedImage.Digest},
		"with remarks":  {Repository: "quay.io/org/app", Digest: signedImage.Digest, Role: "qa", Comment: `"<b>" \ über`},
		"by OpenPGP":    {Repository: "quay.io/org/app", Digest: signedImage.Digest, OpenPGP: []byte{0, 1, 2}},
		"of much":       {Repository: "quay.io/" + strings.Repeat("a", MaxRepository-8), Digest: signedImage.Digest, Role: strings.Repeat("r", MaxRole), Comment: strings.Repeat("<", MaxReason), OpenPGP: make([]byte, MaxOpenPGP)},
		"of a long one": {Repository: "quay.io/" + strings.Repeat("a", MaxTitle), Digest: signedImage.Digest},
	} {
		a, err := s.Attest()
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if err := a.Check(); err != nil {
			t.Errorf("%s: no log takes it: %v", name, err)
		}
		got, err := SignatureIn(a)
		if err != nil || cmp.Diff(s, got) != "" {
			t.Errorf("%s: read again: %v, %s", name, err, cmp.Diff(s, got))
		}
		if text := s.Text(); !json.Valid(text) {
			t.Errorf("%s: what OpenPGP keys sign is no JSON: %s", name, text)
		}
	}
}

func TestImageSignatureWrong(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]ImageSignature{
		"no repository": {Digest: signedImage.Digest},
		"no registry":   {Repository: "debian", Digest: signedImage.Digest},
		"no name":       {Repository: "quay.io/", Digest: signedImage.Digest},
		"a quote":       {Repository: `quay.io/"`, Digest: signedImage.Digest},
		"with a digest": {Repository: "quay.io/app@" + signedImage.Digest.String(), Digest: signedImage.Digest},
		"capitals":      {Repository: "quay.io/App", Digest: signedImage.Digest},
		"no digest":     {Repository: "quay.io/app", Digest: "sha256:12"},
		"two lines":     {Repository: "quay.io/app", Digest: signedImage.Digest, Comment: "a\nb"},
		"no role":       {Repository: "quay.io/app", Digest: signedImage.Digest, Role: "The Boss"},
		"too long":      {Repository: "quay.io/" + strings.Repeat("a", MaxRepository), Digest: signedImage.Digest},
	} {
		if _, err := s.Attest(); !errors.Is(err, ErrBadEntry) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := (ImageSignature{Repository: "quay.io/app", Digest: signedImage.Digest, OpenPGP: make([]byte, MaxOpenPGP+1)}).Attest(); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a large signature: %v", err)
	}
}

// The text that OpenPGP keys sign must never change, because existing signatures depend on it.
func TestImageSignatureText(t *testing.T) {
	t.Parallel()
	d := "sha256:" + strings.Repeat("0", 64)
	s := ImageSignature{Repository: "quay.io/org/app", Digest: digest.Digest(d)}
	want := `{"critical":{"identity":{"docker-reference":"quay.io/org/app"},"image":{"docker-manifest-digest":"` + d + `"},"type":"atomic container signature"},"optional":{`
	if got := string(s.Text()); got != want+"}}" {
		t.Errorf("the text: %s", got)
	}
	s.Role, s.Comment = "qa", "tested"
	if got := string(s.Text()); got != want+`"comment":"tested","role":"qa"}}` {
		t.Errorf("the text with remarks: %s", got)
	}
}

// Accepted signature predicates re-encode to the same bytes.
func FuzzSignatureIn(f *testing.F) {
	for _, predicate := range []string{
		`{"repository":"quay.io/org/app"}`, `{"repository":"quay.io/org/app","openpgp":"AAEC"}`, `{"repository":"quay.io/org/app","role":"qa","comment":"\u003c"}`,
		`{"openpgp":"AAEC","repository":"quay.io/org/app"}`, `{"repository":"quay.io/org/app","repository":"a.b/c"}`, `{"Repository":"quay.io/org/app"}`, `null`, `{"repository":"quay.io/org/app","openpgp":""}`,
	} {
		f.Add("quay.io/org/app", predicate)
	}
	f.Fuzz(func(t *testing.T, name, predicate string) {
		a := &Attest{Name: name, Subject: signedImage.Digest, PredicateType: SignaturePredicate, Predicate: []byte(predicate)}
		s, err := SignatureIn(a)
		if err != nil {
			return
		}
		again, err := s.Attest()
		if err != nil || cmp.Diff(a, again) != "" {
			t.Errorf("written again: %v, %s", err, cmp.Diff(a, again))
		}
		if !json.Valid(s.Text()) {
			t.Errorf("what OpenPGP keys sign is no JSON: %s", s.Text())
		}
	})
}
