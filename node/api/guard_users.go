package api

import (
	"context"
	"crypto/subtle"
	"net/http"
	"strings"
)

// LoaderUser is the name with which Docker pulls followed images from a registry that has users.
const LoaderUser = "dockchain-load"

type loaderKey struct{}

// IsLoader reports whether a client logged in as the loader, which pulls for the node's own user.
func IsLoader(ctx context.Context) bool { return ctx.Value(loaderKey{}) != nil }

type userKey struct{}

// UserOf is the user of the registry as whom a client logged in; "" where it wants none.
func UserOf(ctx context.Context) string {
	name, _ := ctx.Value(userKey{}).(string)
	return name
}

// guardUsers asks for a user, as docker login answers. Readers may only pull.
func (d Door) guardUsers(next http.Handler) http.Handler {
	if d.Users == nil && d.Readers == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, password, _ := r.BasicAuth()
		isLoader := name == LoaderUser && d.LoaderPassword != "" && subtle.ConstantTimeCompare([]byte(password), []byte(d.LoaderPassword)) == 1
		if isLoader {
			r = r.WithContext(context.WithValue(r.Context(), loaderKey{}, true))
		}
		isUser := !isLoader && d.Users.Has(r.Context(), name, password)
		switch {
		case !isUser && !isLoader && !d.Readers.Has(r.Context(), name, password):
			w.Header().Set("WWW-Authenticate", `Basic realm="dockchain", charset="UTF-8"`)
			registryError(w, http.StatusUnauthorized, "UNAUTHORIZED", loginHint(name, password)+": docker login "+strings.Map(printable, r.Host))
		case !isUser && r.Method != http.MethodGet && r.Method != http.MethodHead:
			registryError(w, http.StatusForbidden, "DENIED", strings.Map(printable, name)+" may only pull here")
		default:
			next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), userKey{}, name)))
		}
	})
}

// Has tells whether name and password are those of a user; nil has none.
func (u *Users) Has(ctx context.Context, name, password string) bool {
	return u != nil && name != "" && u.check(ctx, name, password)
}
