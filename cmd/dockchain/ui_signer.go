package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// The possible relationships of the user to an image's author: the user themselves, trusted, known by an alias, or
// unknown. Images from upstream registries have no author, and use "".
const (
	signerMe      = "me"
	signerTrusted = "trusted"
	signerNamed   = "named"
	signerUnknown = "stranger"
)

// signerKind returns the user's relationship to the author of the image named ref. It is signerMe if ref starts with
// "me", signerUnknown if it starts with the id in author, and signerNamed if it starts with an alias. It is "" if
// author is empty.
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

// signedBy returns an image's "signed by …" label and its colour. The signer argument says how the user knows the
// image's author: signerMe, signerTrusted, signerNamed or signerUnknown. name is that author's display name.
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

// verdictSigners returns the label of an image that fetch or verify has accepted. releasedBy names its author if ref is a
// name in her registry namespace.
func verdictSigners(ref, author, releasedBy string, trusted []string) string {
	kind, name := signerKind(ref, author), signerName(ref)
	if releasedBy == signerMe {
		kind, name = signerMe, releasedBy
	} else if releasedBy != "" {
		kind, name = signerNamed, releasedBy
	}
	text, _ := signersText(kind, name, trusted)
	return text
}

// signersText returns an image's label and its colour, as in "signed by ann, whom you trust, published by bob".
//
// trusted names the trusted people who signed the image (ann). name is the person who published it (bob), and is shown
// as the signer if trusted is empty. The publisher argument is a constant that says how the user knows that person:
// signerMe, signerTrusted, signerNamed (by an alias) or signerUnknown.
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
	text, t := signersText(f.Signer, f.SignerName, f.SignedBy)
	if f.Cached != nil && f.Shared == nil {
		cached := "cached, " + cachedAccess(f.Cached)
		if len(f.SignedBy) == 0 { // its registry may have signatures that the node never asked for
			return cached, tonePlain
		}
		return cached + ", " + text, t
	}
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

// imitationWarning returns a warning if the name of f resembles a repository that the user trusts, or "".
func imitationWarning(f api.Found) string {
	if f.LooksLike == "" {
		return ""
	}
	return "looks like " + shortIDs(f.LooksLike) + ", which you trust"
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
