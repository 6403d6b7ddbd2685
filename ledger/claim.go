package ledger

import (
	"errors"
	"strings"
)

// ClaimPredicate is the type of the Attest by which an author claims a name that people know: a domain, an account
// on GitHub, or a namespace of a registry. Its subject is the author's own first entry, and its predicate one of
//
//	{"name":"alice.example"}
//	{"name":"docker.io/alice","end":true}
//
// The last entry about a name counts, and the newest [MaxClaims] names of an author. A claim proves nothing until
// the name's host names the author too. Programs that do not know the type take it for another predicate.
const ClaimPredicate = "https://github.com/dockchains/dockchain/claim/v1"

const (
	// MaxClaims bounds the names of an author.
	MaxClaims = 8
	// MaxClaimedName bounds a name in bytes, and MaxClaimedDomain one that is only a domain: it stands where
	// references have their author.
	MaxClaimedName, MaxClaimedDomain = 200, 64
)

// NameClaim says that a name is an author's, or no longer.
type NameClaim struct {
	By   AuthorID
	Name string // as CheckClaimedName wants it
	End  bool
}

// Attest is the statement that says so in the log of By.
func (c *NameClaim) Attest() (*Attest, error) {
	if err := errors.Join(checkAuthor("who claims a name", c.By), CheckClaimedName(c.Name)); err != nil {
		return nil, err
	}
	b := appendString([]byte(`{"name":`), c.Name)
	if c.End {
		b = append(b, claimEnds...)
	}
	return &Attest{Name: string(c.By), Subject: c.By.Inception(), PredicateType: ClaimPredicate, Predicate: append(b, '}')}, nil
}

const claimEnds = `,"end":true`

var errNoClaim = errors.New("it claims no name")

// NameClaimIn reads what Attest wrote, and nothing that can be read in another way. It counts only in the log of By.
func NameClaimIn(a *Attest) (*NameClaim, error) {
	if a.PredicateType != ClaimPredicate || a.Content != nil {
		return nil, errNoClaim
	}
	name, rest, _ := strings.Cut(strings.TrimPrefix(string(a.Predicate), `{"name":"`), `"`)
	c := &NameClaim{By: AuthorID(a.Name), Name: name, End: strings.HasPrefix(rest, claimEnds)}
	if again, err := c.Attest(); err != nil || !again.isSame(a) {
		return nil, errNoClaim
	}
	return c, nil
}

// CheckClaimedName says why a name cannot be claimed. It is DOMAIN or DOMAIN[:PORT]/NAMESPACE in lower-case ASCII,
// with other letters in Punycode (RFC 3492).
func CheckClaimedName(name string) error {
	host, namespace, inside := strings.Cut(name, "/")
	domain, port, hasPort := strings.Cut(host, ":")
	switch {
	case len(name) > MaxClaimedName:
		return checkField(false, "a name has at most %d characters", MaxClaimedName)
	case !isDomain(domain):
		return checkField(false, "%q is not a domain", clip(domain))
	case !inside && len(domain) > MaxClaimedDomain:
		return checkField(false, "a domain that names an author has at most %d characters", MaxClaimedDomain)
	case hasPort && !inside:
		return checkField(false, "a domain that names an author has no port")
	case hasPort && (!isDigits(port) || len(port) > 5 || port[0] == '0' || port == "443"):
		return checkField(false, "%q is not a port other than 443", clip(port))
	case inside && !isRepo(namespace):
		return checkField(false, "a namespace is lower-case words joined by . _ - or /")
	}
	return nil
}

// isDomain is false for addresses, whose last label is a number.
func isDomain(s string) bool {
	labels := strings.Split(s, ".")
	for _, l := range labels {
		if l == "" || len(l) > 63 || l[0] == '-' || l[len(l)-1] == '-' || strings.Trim(l, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return false
		}
	}
	last := labels[len(labels)-1]
	return len(labels) > 1 && last[0] >= 'a'
}

func isDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }
