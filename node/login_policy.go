package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// loginPolicy are the clients that Config.LoginsFor leaves out.
type loginPolicy struct {
	denyAll bool     // nobody may use the logins
	allowed []string // but these
	admit   func(ctx context.Context, name, reference string) (context.Context, error)
}

// guests gives nil where every client may use the logins.
func (c Config) guests() (*loginPolicy, error) {
	wantsUsers := c.RegistryHtpasswd != "" || c.RegistryReaders != ""
	switch text := strings.TrimSpace(c.LoginsFor); {
	case strings.EqualFold(text, "all"), text == "" && !wantsUsers:
		return nil, nil
	case strings.EqualFold(text, "none"), text == "":
		return &loginPolicy{denyAll: true}, nil
	case !wantsUsers:
		return nil, fmt.Errorf("logins-for: %q names users, but nobody can log in here without registry-htpasswd or registry-readers; use all or none", text)
	default:
		names := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", \t", r) })
		if len(names) == 0 {
			return nil, errors.New("logins-for: use all, none, or some users, such as alice,bob")
		}
		return &loginPolicy{allowed: names}, nil
	}
}

// IsGuest implements registry.Guests.
func (g *loginPolicy) IsGuest(req *http.Request) bool {
	return !api.IsLoader(req.Context()) && (g.denyAll || !slices.Contains(g.allowed, api.UserOf(req.Context())))
}

// AdmitGuest implements registry.Guests.
func (g *loginPolicy) AdmitGuest(ctx context.Context, name, reference string) (context.Context, error) {
	return g.admit(ctx, name, reference)
}
