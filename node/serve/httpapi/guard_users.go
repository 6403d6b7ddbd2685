package httpapi

import (
	"context"
	"crypto/subtle"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

type loaderKey struct{}

// IsLoader reports whether the client logged in as [api.LoaderUser], which pulls on behalf of the node's owner.
func IsLoader(ctx context.Context) bool { return ctx.Value(loaderKey{}) != nil }

type userKey struct{}

// UserOf returns the name that the registry client logged in with, or "" if the registry requires no login.
func UserOf(ctx context.Context) string {
	name, _ := ctx.Value(userKey{}).(string)
	return name
}

// guardUsers requires HTTP basic authentication (docker login) if Users or Readers is set. Readers may only pull.
func (d Door) guardUsers(next http.Handler) http.Handler {
	if d.Users == nil && d.Readers == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, password, _ := r.BasicAuth()
		isLoader := name == api.LoaderUser && d.LoaderPassword != "" && subtle.ConstantTimeCompare([]byte(password), []byte(d.LoaderPassword)) == 1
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

// Has reports whether name and password match a user. A nil *Users has no users.
func (u *Users) Has(ctx context.Context, name, password string) bool {
	return u != nil && name != "" && u.check(ctx, name, password)
}
