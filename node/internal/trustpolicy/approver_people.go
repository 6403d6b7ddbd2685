package trustpolicy

import "github.com/dockchains/dockchain/node/people"

// People are those whom this user trusts, with the rules.
func (ap *Approver) People() *people.Trust {
	if trust, _, _ := ap.file.read(); trust != nil {
		return trust
	}
	return &people.Trust{}
}
