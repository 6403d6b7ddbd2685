package leakcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
)

// minDigits is the fewest hex digits with which a user may abbreviate a layer's digest. Docker prints that many.
const minDigits = 12

// withoutAllowed returns leaks without the layers in allowed, a comma-separated list of digests or diff IDs. Items
// that match no leak are ignored, so one list can be used for several images.
func withoutAllowed(leaks []leak, allowed string) ([]leak, error) {
	if allowed == "" {
		return leaks, nil
	}
	for name := range strings.SplitSeq(strings.ToLower(allowed), ",") {
		if name = strings.TrimSpace(name); !strings.Contains(name, ":") {
			name = "sha256:" + name
		}
		if _, hex, _ := strings.Cut(name, ":"); len(hex) < minDigits || strings.Trim(hex, "0123456789abcdef") != "" {
			return nil, fmt.Errorf("%w: %.200q: name each layer by its digest, or by at least %d digits of it",
				api.ErrBadRequest, allowed, minDigits)
		}
		leaks = slices.DeleteFunc(leaks, func(l leak) bool { return hasPrefix(l.Layer, name) })
	}
	return leaks, nil
}

func hasPrefix(l members.Layer, prefix string) bool {
	return strings.HasPrefix(l.Digest.String(), prefix) || strings.HasPrefix(l.DiffID.String(), prefix)
}
