package listeners

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// LoginPolicy decides which registry clients may use this node's logins to other registries. The rest are guests.
type LoginPolicy struct {
	denyAll bool     // no client may use this node's logins to other registries
	allowed []string // users who may use this node's logins to other registries
}

// ParseLoginPolicy parses --logins-for, which says which clients may use this node's credentials for upstream
// registries. It returns nil if every client may. hasUsers is whether clients log in to this node.
func ParseLoginPolicy(loginsFor string, hasUsers bool) (*LoginPolicy, error) {
	switch text := strings.TrimSpace(loginsFor); {
	case strings.EqualFold(text, "all"), text == "" && !hasUsers:
		return nil, nil
	case strings.EqualFold(text, "none"), text == "":
		return &LoginPolicy{denyAll: true}, nil
	case !hasUsers:
		return nil, fmt.Errorf("logins-for: %q names users, "+
			"but nobody can log in here without registry-htpasswd or registry-readers; use all or none", text)
	default:
		names := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", \t", r) })
		if len(names) == 0 {
			return nil, errors.New("logins-for: use all, none, or some users, such as alice,bob")
		}
		return &LoginPolicy{allowed: names}, nil
	}
}

// IsGuest reports whether the client of req is barred from using this node's credentials for upstream registries.
func (p *LoginPolicy) IsGuest(req *http.Request) bool {
	return !api.IsLoader(req.Context()) && (p.denyAll || !slices.Contains(p.allowed, api.UserOf(req.Context())))
}

// An AdmitFunc checks that an upstream image needs no login. It returns the context for a pull by a client that may
// not use this node's registry credentials.
type AdmitFunc func(ctx context.Context, name, reference string) (context.Context, error)

// Guests restricts the registry clients that may not use this node's logins to images that need no login. It
// implements registry.Guests.
type Guests struct {
	*LoginPolicy
	Admit AdmitFunc
}

// AdmitGuest checks, by calling g.Admit, that an image can be pulled without this node's registry credentials. It
// returns the context for the pull.
func (g Guests) AdmitGuest(ctx context.Context, name, reference string) (context.Context, error) {
	return g.Admit(ctx, name, reference)
}
