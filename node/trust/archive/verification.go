package archive

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
)

// Statuses of a [people.Signer], in addition to those of package people.
const (
	Unknown = "unknown" // the key is not trusted
	Unread  = "unread"  // the file has no signature that can be read
)

// maxUnknownShown limits how many untrusted keys and unreadable signature files are listed.
const maxUnknownShown = 5

// verification is the result of checking an archive's signatures.
type verification struct {
	good        map[string]bool          // names of the trusted people who have a valid signature
	fault       map[string]openpgp.Fault // why each signer's signature failed verification, by signer name
	unknownKeys []string                 // untrusted signing keys
	trusted     []trustedSigner
	noValidKey  []string // people who have no valid signing key left
}

// verifySignatures checks the signatures in found against the keys of the signers in by. file is the archive's name.
// data holds the hashes of the archive and, if it is compressed, of its decompressed content.
func verifySignatures(found signatures, by []trustedSigner, file string, now time.Time, data ...*openpgp.Data) verification {
	l := verification{good: map[string]bool{}, fault: map[string]openpgp.Fault{}, trusted: by}
	for _, s := range found.all {
		known := false
		for _, b := range by {
			for _, k := range b.keys {
				if !s.By(k) {
					continue
				}
				known = true
				f := check(s, k, file, now, data)
				if f == nil {
					l.good[b.name] = true
				} else if before, ok := l.fault[b.name]; !ok || before.Word == openpgp.Altered {
					l.fault[b.name] = *f // keep the most informative fault
				}
			}
		}
		if !known {
			l.unknownKeys = append(l.unknownKeys, s.Signer())
		}
	}
	slices.Sort(l.unknownKeys)
	l.unknownKeys = slices.Compact(l.unknownKeys)
	for _, b := range by {
		if len(b.keys) > 0 && !slices.ContainsFunc(b.keys, func(k *openpgp.Key) bool { return k.State(now) == nil }) {
			l.noValidKey = append(l.noValidKey, b.name)
		}
	}
	return l
}

func check(s signatureFile, k *openpgp.Key, file string, now time.Time, data []*openpgp.Data) (f *openpgp.Fault) {
	for _, d := range data {
		if f = k.Check(s.Signature, d, now); f == nil || f.Word != openpgp.Altered {
			return f
		}
	}
	for _, p := range compressedSuffixes {
		if strings.HasPrefix(s.file, path.Base(file)+p+".") {
			return &openpgp.Fault{Word: openpgp.Unfit, Why: fmt.Sprintf("it is for %s%s; load that file", path.Base(file), p)}
		}
	}
	return f
}

// count returns the number of people whose valid signatures count toward the requirement n. These are the people that
// n lists, or all trusted people if it lists none. Anyone in the user's extra keyring counts too.
func (l verification) count(n requirement) (got int) {
	for _, b := range l.trusted {
		if l.good[b.name] && (b.fromKeyring || len(n.signers) == 0 || slices.Contains(n.signers, b.name)) {
			got++
		}
	}
	return got
}

// evaluate finds the requirement with the largest shortfall. It returns its required and provided signature counts,
// and the people who did not sign.
func (l verification) evaluate(needs []requirement) (required, provided int, missing []string) {
	most := 0
	for i, n := range needs {
		got := l.count(n)
		if lack := n.signatures - got; i == 0 || lack > most {
			most, required, provided, missing = lack, n.signatures, got, nil
			for _, name := range n.signers {
				if _, signed := l.fault[name]; lack > 0 && !signed && !l.good[name] {
					missing = append(missing, name)
				}
			}
		}
	}
	if len(needs) == 0 {
		provided = l.count(requirement{})
	}
	return required, provided, missing
}

// signers returns the list to display, in this order: valid signers, invalid signatures, the people in missing (who
// did not sign), a few untrusted keys, and a few of the unreadable signature files in unread.
func (l verification) signers(missing, unread []string) []people.Signer {
	all := []people.Signer{}
	for _, b := range l.trusted {
		if l.good[b.name] {
			all = append(all, people.Signer{Name: b.name, Word: people.Good})
		}
	}
	for _, b := range l.trusted {
		if f, ok := l.fault[b.name]; ok && !l.good[b.name] {
			all = append(all, people.Signer{Name: b.name, Word: f.Word, Why: f.Why})
		}
	}
	for _, name := range missing {
		all = append(all, people.Signer{Name: name, Word: people.Missing})
	}
	stranger := "not a key of anyone you trust"
	if n := len(l.noValidKey); n > 0 {
		stranger += "; the known keys of " + strings.Join(l.noValidKey[:min(n, maxUnknownShown)], ", ") + " have expired: ask for renewed ones"
	}
	for i, key := range l.unknownKeys {
		if i == maxUnknownShown {
			all = append(all, people.Signer{Name: fmt.Sprintf("%d more", len(l.unknownKeys)-i), Word: Unknown})
			break
		}
		all = append(all, people.Signer{Name: shortID(key), Word: Unknown, Why: stranger})
	}
	for i, file := range unread {
		if i == maxUnknownShown {
			all = append(all, people.Signer{Name: fmt.Sprintf("%d more", len(unread)-i), Word: Unread})
			break
		}
		all = append(all, people.Signer{Name: file, Word: Unread, Why: "it is not an OpenPGP signature"})
	}
	return all
}
