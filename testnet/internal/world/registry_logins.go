package world

import (
	"net/http"
	"strings"
)

// PushPrivate pushes a new image as REPO:TAG, and lets only these users pull from the repository.
func (r *Registry) PushPrivate(name string, users ...string) *Image {
	r.MakePrivate(name, users...)
	return r.Tag(name, r.w.BuildTar())
}

// RequireTokens makes public repositories need a token too, as at Docker Hub. So a node sends its login for them.
func (r *Registry) RequireTokens() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.needsToken = true
}

// UserOf returns the user whose token req carries, or "".
func (r *Registry) UserOf(req *http.Request) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tokens[strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")].user
}

// Refuse answers with a status to the requests that match. The log calls them what.
func (r *Registry) Refuse(what string, status int, matches func(*http.Request) bool) (undo func()) {
	return r.Intercept("refuses "+what, func(w http.ResponseWriter, req *http.Request) bool {
		if !matches(req) {
			return false
		}
		writeError(w, req, status)
		return true
	})
}

// Redirect sends all requests for the repository of one image to that of another.
func (r *Registry) Redirect(from, to *Image) (undo func()) {
	source, _ := splitName(withoutHost(from.Name))
	target, _ := splitName(withoutHost(to.Name))
	return r.Intercept("redirects "+source+" to "+target, func(w http.ResponseWriter, req *http.Request) bool {
		rest, ok := strings.CutPrefix(req.URL.Path, "/v2/"+source+"/")
		if ok {
			http.Redirect(w, req, "https://"+hostOf(to.Name)+"/v2/"+target+"/"+rest, http.StatusTemporaryRedirect)
		}
		return ok
	})
}

// ExpireTokens makes all tokens invalid before their time.
func (r *Registry) ExpireTokens() {
	r.w.Logf("the registry's tokens expire")
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.tokens)
}

// RotatePasswords makes all passwords expire, as those of ECR do. Clients, and nodes with a [Login], get the new
// password when they next look it up.
func (w *World) RotatePasswords() {
	w.Logf("all passwords change")
	w.rotations.Add(1)
}

func (w *World) currentPassword() string {
	return password + strings.Repeat("+", int(w.rotations.Load()))
}
