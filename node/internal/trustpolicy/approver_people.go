package trustpolicy

import "github.com/dockchains/dockchain/node/people"

// People are those whom this user trusts, with the rules.
func (approver *Approver) People() *people.Trust {
	if trust, _, _ := approver.file.read(); trust != nil {
		return trust
	}
	return &people.Trust{}
}
