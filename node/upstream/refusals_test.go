package upstream

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const deniedBody = `{"errors":[{"code":"DENIED","message":"it is disabled"}]}`

func answer(w http.ResponseWriter, status int, body string) {
	w.WriteHeader(status)
	fmt.Fprint(w, body)
}

// serveWithTokens is serve for a registry with a token server. Requests without a token get a challenge.
func serveWithTokens(t *testing.T, tokenServer, registry http.HandlerFunc) Ref {
	t.Helper()
	return serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/token":
			tokenServer(w, r)
		case r.Header.Get("Authorization") == "":
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/token"`)
			w.WriteHeader(http.StatusUnauthorized)
		default:
			registry(w, r)
		}
	})
}

func TestTokenServerRefuses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status int
		body   string
		want   error
	}{
		{405, deniedBody, api.ErrRegistryDenied},
		{400, deniedBody, api.ErrRegistryDenied},
		{404, deniedBody, api.ErrRegistryDenied},
		{429, deniedBody, api.ErrRegistryRateLimited},
		{503, deniedBody, api.ErrRegistryUnreachable},
		{405, "<html>not allowed</html>", api.ErrRegistryUnreachable},
		{404, `{"errors":[{"code":"NAME_UNKNOWN"}]}`, api.ErrRegistryUnreachable},
		{400, `{"error":"invalid_grant"}`, api.ErrRegistryUnreachable},
	} {
		ref := serveWithTokens(t, func(w http.ResponseWriter, _ *http.Request) { answer(w, c.status, c.body) }, nil)
		_, _, err := newClient(t, Config{}).Manifest(Promptly(t.Context()), ref)
		hasReason := response.Of(err).FromTokenServer && strings.Contains(err.Error(), "it is disabled")
		if !errors.Is(err, c.want) || (c.want == api.ErrRegistryDenied && !hasReason) {
			t.Errorf("%d %s: got %v, want %v", c.status, c.body, err, c.want)
		}
	}
}

// ECR Public answers 400 DENIED to a token that has expired.
func TestRefusedTokenIsRenewed(t *testing.T) {
	t.Parallel()
	var valid atomic.Int32
	ref := serveWithTokens(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"token":"%d"}`, valid.Load())
	}, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != fmt.Sprint("Bearer ", valid.Load()) {
			answer(w, http.StatusBadRequest, deniedBody)
			return
		}
		giveManifest(w)
	})
	c := newClient(t, Config{})
	for i := range 2 {
		if _, err := c.CheckManifest(t.Context(), ref); err != nil {
			t.Errorf("request %d: %v", i, err)
		}
		valid.Add(1)
	}
}

func TestRefusedLoginFallsBackToAnonymous(t *testing.T) {
	t.Parallel()
	for _, refuser := range []string{"registry", "token server"} {
		ref := serveWithTokens(t, func(w http.ResponseWriter, r *http.Request) {
			user, _, hasLogin := r.BasicAuth()
			if hasLogin && refuser == "token server" {
				answer(w, http.StatusMethodNotAllowed, deniedBody)
				return
			}
			fmt.Fprintf(w, `{"token":"for-%s"}`, user)
		}, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") == "Bearer for-alice" {
				answer(w, http.StatusBadRequest, deniedBody)
				return
			}
			giveManifest(w)
		})
		c := newClient(t, Config{Credentials: func(string) (string, string) { return "alice", "expired" }})
		var trace login.Trace
		_, _, err := c.As(login.Identity{Node: true}, &trace).Manifest(t.Context(), ref)
		if err != nil || !trace.Sent().IsAnonymous() {
			t.Errorf("the %s refuses the login: got %v, want an anonymous pull", refuser, err)
		}
	}
}

// A plain 400 may mean that a registry has no referrers API, or no ranges. A refusal means neither.
func TestRefusalIsNoMissingFeature(t *testing.T) {
	t.Parallel()
	var wholeBlobs atomic.Int32
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/blobs/") && r.Header.Get("Range") == "" {
			wholeBlobs.Add(1)
		}
		answer(w, http.StatusBadRequest, deniedBody)
	})
	ref.Digest = digest.FromString("x")
	c := newClient(t, Config{})
	if _, err := c.Referrers(t.Context(), ref, ""); !IsAccessDenied(err) || errors.Is(err, api.ErrRegistryNotFound) {
		t.Errorf("Referrers: got %v, want only a refusal", err)
	}
	if err := c.CheckBlob(t.Context(), ref); !IsAccessDenied(err) || wholeBlobs.Load() > 0 {
		t.Errorf("CheckBlob: got %v after %d requests without a range, want a refusal and none", err, wholeBlobs.Load())
	}
}
