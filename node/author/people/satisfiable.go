package people

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// CheckRule returns [api.ErrUnfulfillable] if too few people can give a signature that counts for r, one of t.Rules.
func (t *Trust) CheckRule(r Rule, now time.Time) error {
	hasRoles := func(k Key) bool { return k.Cosign == nil && k.State(now) == nil }
	can := 0
	var why strings.Builder
	for _, p := range t.PeopleOf(r) {
		switch {
		case p.State(now) != nil:
		case r.As != "" && p.Owns(r.pattern.name):
			fmt.Fprintf(&why, "; %s publishes these images, and so cannot sign them as %s", p.Name, r.As)
		case r.As != "" && !slices.ContainsFunc(p.Keys, hasRoles):
			fmt.Fprintf(&why, "; %s signs only with cosign, whose signatures have no role", p.Name)
		default:
			can++
		}
	}
	if r.Signatures < 0 || can < r.Signatures {
		return fmt.Errorf("%w: %d signatures are required for %s, but only %d of its people have keys that count now%s",
			api.ErrUnfulfillable, r.Signatures, r.Images, can, why.String())
	}
	return nil
}
