package listeners

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/serve/httpapi"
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
	return !httpapi.IsLoader(req.Context()) && (p.denyAll || !slices.Contains(p.allowed, httpapi.UserOf(req.Context())))
}

// AdmitGuest admits every request: local users may name any registry, and package access checks each blob. With
// IsGuest, it implements registry.Guests.
func (*LoginPolicy) AdmitGuest(ctx context.Context, _, _ string) (context.Context, error) {
	return ctx, nil
}

// DeniesAll reports whether no client may use this node's logins.
func (p *LoginPolicy) DeniesAll() bool { return p.denyAll }
