package trustpolicy

import "github.com/dockchains/dockchain/node/author/people"

// People returns the trusted people and the rules.
func (ap *Approver) People() *people.Trust { return ap.file.People() }
