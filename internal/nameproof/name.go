// Package nameproof knows the names that authors can claim, and what proves each where only its owner can write:
//
//	alice.example      the file https://alice.example/.well-known/dockchain
//	github.com/alice   the file dockchain in the repository alice/alice, or alice/.github
//	docker.io/alice    the image docker.io/alice/dockchain:author
//
// The file has one author id, and comments from # on. The image is a function of the author id, so that its digest
// is enough. Package push below it brings the image to a registry.
package nameproof

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/net/idna"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/typed"
)

// ErrBadName is a name that nobody can claim.
var ErrBadName = errors.New("not a name that can be claimed")

// Kinds of names.
const (
	Domain    = "domain"
	GitHub    = "github"
	Namespace = "namespace"
)

const (
	gitHub = "github.com"
	hub    = "docker.io"
)

// prefixAliases are other beginnings of names, as browsers and clients show them.
var prefixAliases = [][2]string{
	{"www.github.com/", gitHub + "/"}, {"github.com/orgs/", gitHub + "/"},
	{"index.docker.io/", hub + "/"}, {"registry-1.docker.io/", hub + "/"},
	{"hub.docker.com/u/", hub + "/"}, {"hub.docker.com/orgs/", hub + "/"}, {"hub.docker.com/repositories/", hub + "/"},
	{"quay.io/organization/", "quay.io/"}, {"quay.io/user/", "quay.io/"},
}

// Parse writes a name as logs have it, however it was typed or pasted.
func Parse(text string) (string, error) {
	bad := func(why any) (string, error) { return "", fmt.Errorf("%.200q is %w: %v", text, ErrBadName, why) }
	name := strings.ToLower(typed.Word(text))
	name = strings.TrimPrefix(strings.TrimPrefix(name, "https://"), "http://")
	name, _, _ = strings.Cut(name, "?")
	host, path, _ := strings.Cut(strings.TrimSuffix(strings.TrimRight(name, "/*"), wellKnown), "/")
	name = ASCII(strings.TrimSuffix(strings.TrimSuffix(host, ":443"), ".")) + "/" + path
	for _, s := range prefixAliases {
		if rest, ok := strings.CutPrefix(name, s[0]); ok {
			name = s[1] + rest
		}
	}
	name = strings.TrimSuffix(name, "/")
	host, path, _ = strings.Cut(name, "/")
	switch {
	case !strings.Contains(host, "."):
		return bad("use a domain such as alice.example, github.com/ACCOUNT, or REGISTRY/NAMESPACE")
	case host == "hub.docker.com":
		return bad("Docker Hub's namespaces are docker.io/ACCOUNT")
	case (host == gitHub || host == hub) && (path == "" || strings.Contains(path, "/")):
		return bad("use " + host + "/ACCOUNT")
	}
	if err := ledger.CheckClaimedName(name); err != nil {
		return bad(strings.TrimPrefix(err.Error(), ledger.ErrBadEntry.Error()+": "))
	}
	return name, nil
}

// ASCII writes a domain in Punycode, in which no letter looks like another script's. Anything else stays as it is.
func ASCII(domain string) string {
	if !strings.ContainsFunc(domain, func(r rune) bool { return r > 0x7f }) || len(domain) > 1000 {
		return domain
	}
	if ascii, err := idna.Lookup.ToASCII(domain); err == nil && strings.Contains(ascii, ".") {
		return ascii
	}
	return domain
}

// IsCanonical reports whether a name is as Parse gives it.
func IsCanonical(name string) bool {
	again, err := Parse(name)
	return err == nil && again == name
}

// KindOf is the kind of a name.
func KindOf(name string) string {
	switch host, _, inside := strings.Cut(name, "/"); {
	case !inside:
		return Domain
	case host == gitHub:
		return GitHub
	}
	return Namespace
}

const wellKnown = "/.well-known/dockchain"

// FileURLs are the addresses at which the file of a name may be, in the order of asking. A namespace has none.
func FileURLs(name string) []string {
	switch KindOf(name) {
	case Domain:
		return []string{"https://" + name + wellKnown}
	case GitHub:
		account := strings.TrimPrefix(name, gitHub+"/")
		base := "https://raw.githubusercontent.com/" + account + "/"
		return []string{base + account + "/HEAD/dockchain", base + ".github/HEAD/dockchain"}
	}
	return nil
}

// Location says where the owner of a name puts its proof.
func Location(name string) string {
	switch KindOf(name) {
	case Domain:
		return FileURLs(name)[0]
	case GitHub:
		return fmt.Sprintf("the file dockchain of the public repository %s/%s (for an organisation: %[1]s/.github)", name, strings.TrimPrefix(name, gitHub+"/"))
	}
	return name + "/dockchain:" + Tag
}
