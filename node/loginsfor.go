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

// withoutLogins are the clients that Config.LoginsFor leaves out.
type withoutLogins struct {
	all    bool     // nobody may use the logins
	others []string // but these
	admit  func(ctx context.Context, name, reference string) (context.Context, error)
}

// guests gives nil where every client may use the logins.
func (c Config) guests() (*withoutLogins, error) {
	wantsUsers := c.RegistryHtpasswd != "" || c.RegistryReaders != ""
	switch text := strings.TrimSpace(c.LoginsFor); {
	case strings.EqualFold(text, "all"), text == "" && !wantsUsers:
		return nil, nil
	case strings.EqualFold(text, "none"), text == "":
		return &withoutLogins{all: true}, nil
	case !wantsUsers:
		return nil, fmt.Errorf("logins-for: %q names users, but nobody can log in here without registry-htpasswd or registry-readers; use all or none", text)
	default:
		names := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", \t", r) })
		if len(names) == 0 {
			return nil, errors.New("logins-for: use all, none, or some users, such as alice,bob")
		}
		return &withoutLogins{others: names}, nil
	}
}

// IsGuest implements registry.Guests.
func (g *withoutLogins) IsGuest(req *http.Request) bool {
	return !api.IsLoader(req.Context()) && (g.all || !slices.Contains(g.others, api.UserOf(req.Context())))
}

// AdmitGuest implements registry.Guests.
func (g *withoutLogins) AdmitGuest(ctx context.Context, name, reference string) (context.Context, error) {
	return g.admit(ctx, name, reference)
}
