package archive

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/people"
)

// Words of a [people.Signer] besides those of package people.
const (
	Unknown = "unknown" // nobody here trusts the key
	Unread  = "unread"  // the file has no signature that can be read
)

// maxUnknownShown bounds the strangers that are named, and the files that have no signature.
const maxUnknownShown = 5

// verification is what became of the signatures of an archive.
type verification struct {
	good        map[string]bool          // by the name of who signed
	fault       map[string]openpgp.Fault // of those who are not good
	unknownKeys []string                 // of strangers
	trusted     []trustedSigner
	noValidKey  []string // people of whose keys none signs any more
}

// verifySignatures checks the signatures on bytes that were hashed as they are in the file and, where
// that is compressed, as they were before.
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
					l.fault[b.name] = *f // the one that says most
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

// count is how many signed of those whom somebody asks for. Who was named for this archive
// alone always counts.
func (l verification) count(n requirement) (got int) {
	for _, b := range l.trusted {
		if l.good[b.name] && (b.fromKeyring || len(n.signers) == 0 || slices.Contains(n.signers, b.name)) {
			got++
		}
	}
	return got
}

// evaluate gives what is asked for and what is there, by the need that lacks most.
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

// signers are those that people want to see: who signed, whose signature does not count, who
// did not, and some of the strangers.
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
