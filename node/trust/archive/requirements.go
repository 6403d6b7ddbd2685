package archive

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// trustedSigner is a person whose signatures are trusted.
type trustedSigner struct {
	name        string
	keys        []*openpgp.Key
	fromKeyring bool // trusted because the --keyring file has their key
}

// trustedSigners merges the people in t with the owners of the keyring's keys. Keyring keys are grouped by email
// address, so a person with two keys counts once. Copies of a key are merged, because any may be revoked or renewed.
func trustedSigners(t *people.Trust, keyring []*openpgp.Key) (all []trustedSigner, err error) {
	keyring, err = openpgp.Merge(keyring...)
	if err != nil {
		return nil, err
	}
	for _, p := range t.People {
		b := trustedSigner{name: p.Name}
		for _, k := range p.Keys {
			if k.OpenPGP != nil {
				b.keys = append(b.keys, k.OpenPGP)
			}
		}
		all = append(all, b)
	}
	owner := map[string]int{} // by mail address, or name
	for _, k := range keyring {
		if name, _, known := t.Owner("openpgp:" + k.Fingerprint()); known {
			i := slices.IndexFunc(all, func(b trustedSigner) bool { return b.name == name })
			keys, err := openpgp.Merge(append(all[i].keys, k)...)
			if err != nil {
				return nil, err
			}
			all[i].keys, all[i].fromKeyring = keys, true
			continue
		}
		at := -1
		for _, name := range k.Names() {
			if i, ok := owner[mailOf(name)]; ok {
				at = i
			}
		}
		if at < 0 {
			at = len(all)
			all = append(all, trustedSigner{name: firstName(k), fromKeyring: true})
		}
		all[at].keys = append(all[at].keys, k)
		for _, name := range k.Names() {
			owner[mailOf(name)] = at
		}
	}
	return all, nil
}

// mailOf returns the lower-case address in "Alice <alice@example.org>", or the whole name if it has none.
func mailOf(name string) string {
	if at := strings.LastIndexByte(name, '<'); at >= 0 {
		name = strings.TrimSuffix(name[at+1:], ">")
	}
	return strings.ToLower(strings.TrimSpace(name))
}

func firstName(k *openpgp.Key) string {
	if names := k.Names(); len(names) > 0 {
		return names[0]
	}
	return shortID(k.Fingerprint())
}

// shortID returns the ID by which users refer to an OpenPGP key: the last 16 hex digits of its fingerprint.
func shortID(fingerprint string) string { return fingerprint[max(0, len(fingerprint)-16):] }

// requirement is the number of signatures that an archive needs, and from whom.
type requirement struct {
	signatures int
	signers    []string // the people whose signatures count; empty means any trusted signer
}

// requirements returns how many signatures, and whose, an archive with the given image names needs. signatures is the
// number that came with it. If no trust rule matches and the user gave no number, one signature is required, unless
// there are neither signatures nor a keyring.
func (l *Loading) requirements(names []string, signatures int) (all []requirement) {
	for _, r := range l.rules(names) {
		if r.As != "" { // checkRoles handles rules with roles
			continue
		}
		n := requirement{max(r.Signatures, l.AtLeast), r.Of}
		if l.Exactly > 0 {
			n.signatures = l.Exactly
		}
		all = append(all, n)
	}
	switch {
	case len(all) > 0:
		return all
	case l.Exactly > 0:
		return []requirement{{signatures: l.Exactly}}
	case l.AtLeast > 0:
		return []requirement{{signatures: l.AtLeast}}
	case signatures > 0 || len(l.Keyring) > 0:
		return []requirement{{signatures: 1}}
	}
	return nil
}

// rules returns the trust rules that match the given Docker image names. A name such as alice/app may refer to several
// repositories, and the rules for all of them apply.
func (l *Loading) rules(names []string) (all []people.Rule) {
	add := func(repository string) {
		for _, r := range l.Trust.RulesFor(repository) {
			if !slices.ContainsFunc(all, r.IsSame) {
				all = append(all, r)
			}
		}
	}
	for _, name := range names {
		for _, repository := range trustpolicy.RepositoriesOf(l.Trust, name) {
			add(repository)
		}
	}
	if len(names) == 0 {
		add("") // the rule for all images
	}
	return all
}

// checkRoles returns an error if a trust rule for one of the image names requires signatures made in a specific role.
// An archive's signatures cannot state a role.
func (l *Loading) checkRoles(names []string) error {
	for _, r := range l.rules(names) {
		if r.As != "" && r.Signatures > 0 {
			return fmt.Errorf("%w: load cannot check your rule that %s needs signatures as %s, because those "+
				"of archives have no roles; fetch the image through a node", ErrTooFew, r.Images, r.As)
		}
	}
	return nil
}
