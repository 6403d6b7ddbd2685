package world

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
)

const (
	password      = "right" // of every user, until World.RotatePasswords
	tokenLifetime = 5 * time.Minute
)

type token struct {
	user    string // empty for anonymous clients
	expires time.Time
}

var routePattern = regexp.MustCompile(`^/v2/(.+)/(manifests|blobs|tags|referrers)/([^/]+)$`)

// route splits the path /v2/REPO/KIND/REF. For other paths, all parts are empty.
func route(req *http.Request) (repo, kind, ref string) {
	if m := routePattern.FindStringSubmatch(req.URL.Path); m != nil {
		return m[1], m[2], m[3]
	}
	return "", "", ""
}

func (r *Registry) serve(w http.ResponseWriter, req *http.Request) {
	r.server.ErrorLog.Println(req.RemoteAddr, req.Method, req.URL.Path, req.Header.Get("Range"))
	r.mu.Lock()
	r.requests = append(r.requests, req.Method+" "+req.URL.Path)
	faults := slices.Clone(r.faults)
	r.mu.Unlock()
	for _, intercept := range faults {
		if (*intercept)(w, req) {
			return
		}
	}
	r.handlerFor(req)(w, req)
}

// handlerFor decides under the lock how to answer. As at quay.io, public repositories need no token.
func (r *Registry) handlerFor(req *http.Request) http.HandlerFunc {
	r.mu.Lock()
	defer r.mu.Unlock()
	name, kind, ref := route(req)
	repo := cmp.Or(r.repos[name], &repository{})
	token := r.tokenOf(req)
	valid := time.Now().Before(token.expires)
	d := cmp.Or(repo.tags[ref], digest.Digest(ref))
	_, exists := repo.blobs[d]
	switch {
	case r.guests != nil:
		return r.guests.ServeHTTP
	case req.Host == storagePrefix+r.Name:
		return r.storageHandler(req)
	case req.URL.Path == "/token":
		return r.serveToken
	case req.URL.Path == "/v2/" && valid:
		return jsonHandler(struct{}{})
	case req.URL.Path == "/v2/", r.needsToken && !valid,
		repo.private && !(valid && slices.Contains(repo.users, token.user)):
		return errorHandler(http.StatusUnauthorized)
	case kind == "referrers":
		return r.referrersHandler(d)
	case kind == "tags" && repo.tags != nil:
		return jsonHandler(map[string]any{"name": name, "tags": slices.Sorted(maps.Keys(repo.tags))})
	case kind == "blobs" && exists && r.addressLifetime > 0 && req.Method == http.MethodGet:
		return r.redirectHandler(d)
	case kind == "blobs" && exists:
		return r.downloadHandler(d)
	case kind == "manifests" && exists:
		if doc, err := parseManifest(r.w.blob(d)); err == nil && doc.MediaType != "" {
			return r.blobHandler(d, doc.MediaType)
		}
	}
	return errorHandler(http.StatusNotFound)
}

// tokenOf returns the token that req carries, or the zero token. The caller holds r.mu.
func (r *Registry) tokenOf(req *http.Request) token {
	return r.tokens[strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")]
}

func (r *Registry) serveToken(w http.ResponseWriter, req *http.Request) {
	user, given, ok := req.BasicAuth()
	if !ok {
		user, given = req.FormValue("username"), req.FormValue("password")
	}
	if user != "" && given != r.w.currentPassword() {
		writeError(w, req, http.StatusUnauthorized)
		return
	}
	expires := time.Now().Add(tokenLifetime)
	claims := fmt.Appendf(nil, `{"exp":%d}`, expires.Unix())
	jwt := "e30." + base64.RawURLEncoding.EncodeToString(claims) + "." + rand.Text()
	r.mu.Lock()
	r.tokens[jwt] = token{user, expires}
	r.mu.Unlock()
	jsonHandler(map[string]any{"token": jwt, "access_token": jwt, "expires_in": tokenLifetime.Seconds()})(w, req)
}

func (r *Registry) blobHandler(d digest.Digest, mediaType string) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		w.Header().Set("Docker-Content-Digest", d.String())
		w = r.recordResponse(w, req, d)
		if r.w.scale > 1 {
			w = smallRecordWriter{w}
		}
		http.ServeContent(w, req, "", time.Time{}, r.open(req, d))
	}
}

func jsonHandler(v any) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v) // the client may have left
	}
}

func errorHandler(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) { writeError(w, req, status) }
}

func writeError(w http.ResponseWriter, req *http.Request, status int) {
	repo, kind, _ := route(req)
	code := "UNKNOWN"
	switch status {
	case http.StatusUnauthorized:
		code = "UNAUTHORIZED"
		challenge := fmt.Sprintf(`Bearer realm="https://%s/token",service=%[1]q`, req.Host)
		if repo != "" {
			challenge += fmt.Sprintf(`,scope="repository:%s:pull"`, repo)
		}
		w.Header().Set("WWW-Authenticate", challenge)
	case http.StatusForbidden:
		code = "DENIED"
	case http.StatusNotFound:
		code = cmp.Or(map[string]string{"manifests": "MANIFEST_UNKNOWN", "blobs": "BLOB_UNKNOWN"}[kind], "NAME_UNKNOWN")
	case http.StatusTooManyRequests:
		code = "TOOMANYREQUESTS"
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"errors":[{"code":%q,"message":%q}]}`, code, http.StatusText(status))
}
