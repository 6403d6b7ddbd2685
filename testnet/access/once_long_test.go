//go:build long

package access

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// To run one case:
//
//	DOCKCHAIN_NIGHTLY=1 go test -tags long ./testnet/access -run 'TestEveryRequestFailsOnce/fetch,name,first,free,valid/02,502'
func TestEveryRequestFailsOnce(t *testing.T) {
	t.Parallel()
	failEachRequest(t, testenv.Sample(t, allReadings(), 7), 3)
}

// allReadings returns every combination that a user can type.
func allReadings() (all []reading) {
	for _, by := range []route{byLink, byName, byNameWithPort, byAlias, byCopy} {
		for _, verb := range []verb{fetching, pulling, resolving, verifying, showing, aliasing} {
			for _, knows := range []knowledge{firstContact, knowsLog, hasImage} {
				for _, isRevoked := range []bool{false, true} {
					for _, hasRule := range []bool{false, true} {
						if r := (reading{verb, by, knows, hasRule, isRevoked}); r.isPossible() {
							all = append(all, r)
						}
					}
				}
			}
		}
	}
	return all
}

func (r reading) isPossible() bool {
	switch {
	case r.by == byNameWithPort && r.knows != firstContact: // gossip has told the node all, so it sends no request
		return false
	case r.verb == aliasing:
		return r.by != byLink && r.by != byCopy && r.knows != hasImage
	case r.verb.isPull():
		return r.by != byLink
	}
	return true
}
