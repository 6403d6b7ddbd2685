package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// The user's relationship to an image's author. None applies to images from upstream registries, which have no author.
const (
	signerMe      = "me"
	signerTrusted = "trusted"
	signerNamed   = "named"
	signerUnknown = "stranger"
)

// signerKind classifies a release's author by the first component of ref, which is "me", an alias, or the author id.
func signerKind(ref, author string) string {
	switch name := signerName(ref); {
	case author == "":
		return ""
	case name == "me":
		return signerMe
	case name == author:
		return signerUnknown
	}
	return signerNamed
}

func signerName(ref string) string {
	name, _, _ := strings.Cut(ref, "/")
	return name
}

// signedBy returns the "signed by …" text and its colour for a signer kind. name is the user's name for the signer.
func signedBy(signer, name string) (string, tone) {
	switch signer {
	case signerMe:
		return "signed by you", tonePlain
	case signerTrusted:
		return "signed by " + name + ", whom you trust", tonePlain
	case signerNamed:
		return "signed by " + name, tonePlain
	case signerUnknown:
		return "signed by a stranger", toneWarn
	}
	return "signed by nobody", toneWarn
}

// signersText returns the "signed by …" text for an image, and its colour. trusted lists the signers whom the user
// trusts. publisher is the user's relationship to the image's author, such as signerUnknown, and name is the user's
// name for that author. An author outside trusted is added as "published by …".
func signersText(publisher, name string, trusted []string) (string, tone) {
	if len(trusted) == 0 {
		return signedBy(publisher, name)
	}
	names := slices.Clone(trusted)
	if names[0] == signerMe {
		names[0] = "you"
	}
	text := "signed by " + joinWithAnd(names)
	if trusted[len(trusted)-1] != signerMe {
		text += ", whom you trust"
	}
	switch {
	case publisher == signerUnknown:
		text += ", published by a stranger"
	case publisher == signerNamed && !slices.Contains(trusted, name):
		text += ", published by " + name
	}
	return text, tonePlain
}

// signedOrSharedBy returns the "signed by …" text for the search result f, and its colour. For an image from an
// upstream registry it adds "shared by …".
func signedOrSharedBy(f api.Found) (string, tone) {
	signer, name := f.Signer, f.SignerName
	if signer == "" { // older nodes do not set Signer
		signer, name = signerKind(f.Ref, f.Author), signerName(f.Ref)
	}
	text, t := signersText(signer, name, f.SignedBy)
	if f.Shared != nil {
		text += ", shared by " + sharersText(f.Shared)
	}
	return text, t
}

// sharersText lists who shares an image: up to two trusted people by name, and a count of the rest.
func sharersText(s *api.Shared) string {
	names := make([]string, 0, 3)
	for _, name := range s.Trusted[:min(len(s.Trusted), 2)] {
		if name == "me" {
			name = "you"
		}
		names = append(names, name)
	}
	switch others := s.People - len(names); {
	case len(names) == 0:
		return peopleCountText(s.People)
	case others == 1:
		names = append(names, "1 other")
	case others > 1:
		names = append(names, fmt.Sprintf("%d others", others))
	}
	return joinWithAnd(names)
}

// joinWithAnd lists one or more names: "ann, bob and cyd".
func joinWithAnd(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// shareWarnings returns warnings about a shared upstream image with a lookalike name or conflicting digests, or "".
func shareWarnings(s *api.Shared) string {
	var out []string
	if s != nil && s.LooksLike != nil {
		out = append(out, s.LooksLike.String())
	}
	if s != nil && s.Disputed {
		out = append(out, fmt.Sprintf("they disagree: %d digests", len(s.Digests)+s.More))
	}
	return strings.Join(out, "; ")
}
