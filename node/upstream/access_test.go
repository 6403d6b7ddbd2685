package upstream

import (
	"errors"
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

func TestClientLoginReachesOnlyItsRepository(t *testing.T) {
	t.Parallel()
	const secret, challenge = "Basic secret", `Basic realm="registry"`
	other := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Errorf("%s got the client's login", r.URL)
		}
		if r.URL.Path != "/storage" {
			w.Header().Set("WWW-Authenticate", `Basic realm="mirror"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		giveManifest(w)
	})
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != secret {
			w.Header().Set("WWW-Authenticate", challenge)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		http.Redirect(w, r, "http://"+other.Host+"/storage", http.StatusFound)
	})
	c := onMachine(t, map[string]string{defaultHosts: "[host.'http://" + other.Host + "']"})
	ctx, id := t.Context(), login.Identity{Node: true, Client: login.NewClient(ref.Repository(), secret)}
	if _, err := c.As(id, nil).CheckManifest(ctx, ref); err != nil {
		t.Fatal(err)
	}

	wantDenied := func(_ any, err error) {
		t.Helper()
		if !errors.Is(err, api.ErrRegistryDenied) {
			t.Errorf("got %v, want %v", err, api.ErrRegistryDenied)
		}
	}
	wantDenied(c.CheckManifest(t.Context(), ref))
	wantDenied(c.As(id, nil).CheckManifest(ctx, other))
	wantDenied(c.As(id, nil).CheckManifest(ctx, Ref{Host: ref.Host, Repo: "another"}))
	if got := c.Challenge(ref); got != challenge {
		t.Errorf("challenge %q, want %q", got, challenge)
	}

	c = newClient(t, Config{Instead: map[string]string{ref.Host: other.Host}})
	wantDenied(c.CheckManifest(t.Context(), ref))
	wantDenied(c.As(id, nil).CheckManifest(ctx, ref))
	if got := c.Challenge(ref); got != "" {
		t.Errorf("the mirror's challenge is relayed: %s", got)
	}
}
