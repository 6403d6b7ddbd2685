package upstream

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// hub is a registry with public and private repositories. Like Docker Hub it lets everybody in
// who has a token, and gives some to who says nothing.
type hub struct {
	t     *testing.T
	basic bool // it has passwords and no tokens

	mu     sync.Mutex
	asked  map[string]int // with a password and without
	refuse int            // status of what is asked without a password; 0: as it should be
}

const secret = "c2VjcmV0"

func (h *hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, password, known := r.BasicAuth()
	known = known && password == "right"
	if r.URL.Path == "/token" {
		scope := r.URL.Query().Get("scope")
		if known || strings.Contains(scope, "public") {
			_, _ = io.WriteString(w, `{"token":"`+secret+`"}`)
		} else {
			_, _ = io.WriteString(w, `{"token":"nothing"}`)
		}
		return
	}
	private := !strings.Contains(r.URL.Path, "public")
	let := known || r.Header.Get("Authorization") == "Bearer "+secret || h.basic && !private
	h.mu.Lock()
	h.asked[r.Method]++
	refuse := h.refuse
	h.mu.Unlock()
	switch {
	case refuse != 0 && !(refuse == http.StatusMethodNotAllowed && r.Method == http.MethodGet):
		w.WriteHeader(refuse)
	case let && strings.HasSuffix(r.URL.Path, "/none"):
		w.WriteHeader(http.StatusNotFound)
	case let:
		giveManifest(w)
	case h.basic:
		w.Header().Set("WWW-Authenticate", `Basic realm="all"`)
		w.WriteHeader(http.StatusUnauthorized)
	default:
		w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/token",service="hub"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
}

func (h *hub) times(method string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.asked[method]
}

func (h *hub) set(refuse int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refuse = refuse
}

func newHub(t *testing.T, basic bool) (*hub, func(repo string) Ref) {
	h := &hub{t: t, basic: basic, asked: map[string]int{}}
	at := serve(t, h.ServeHTTP)
	return h, func(repo string) Ref {
		ref, err := ParseRef(at.Host + "/" + repo)
		if err != nil {
			t.Fatal(err)
		}
		return ref
	}
}

func loggedIn(string, string) ([]login.Secret, error) {
	return []login.Secret{login.NewSecret("alice", "right")}, nil
}

// Normal requests use the login even for public images, so IsOpen sends one anonymous request.
func TestIsOpen(t *testing.T) {
	t.Parallel()
	for _, basic := range []bool{true, false} {
		h, ref := newHub(t, basic)
		c := newClient(t, Config{Logins: loggedIn})
		for repo, want := range map[string]bool{"org/public:1": true, "org/private:1": false} {
			if _, _, err := c.Manifest(t.Context(), ref(repo)); err != nil || !c.HasLogin(ref(repo)) {
				t.Fatalf("%s with a login: %v", repo, err)
			}
			if open, err := c.IsOpen(t.Context(), ref(repo)); open != want || err != nil {
				t.Errorf("basic %v: %s is open: %v, %v", basic, repo, open, err)
			}
		}
		before := h.times("HEAD")
		if open, err := c.IsOpen(t.Context(), ref("org/public:2")); !open || err != nil || h.times("HEAD") != before {
			t.Errorf("asked again for the same repository: %v, %v", open, err)
		}
		if newClient(t, Config{}).HasLogin(ref("org/public")) {
			t.Error("a login where there is none")
		}
	}
}

// A failed visibility check is retried soon, and an unsupported HEAD falls back to GET.
func TestInconclusiveVisibility(t *testing.T) {
	t.Parallel()
	h, ref := newHub(t, true)
	now := time.Now()
	c := newClient(t, Config{Logins: loggedIn, Now: func() time.Time { return now }})
	for _, code := range []int{http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusServiceUnavailable} {
		h.set(code)
		if open, err := c.IsOpen(t.Context(), ref("org/public:1")); open || err == nil || errors.Is(err, api.ErrRegistryNotFound) {
			t.Errorf("%d: open %v, %v", code, open, err)
		}
		now = now.Add(2 * time.Minute)
	}
	h.set(http.StatusMethodNotAllowed)
	if open, err := c.IsOpen(t.Context(), ref("org/public:1")); !open || err != nil || h.times("GET") != 1 {
		t.Errorf("by GET: open %v, %v", open, err)
	}
	h.set(http.StatusForbidden)
	if open, err := c.IsOpen(t.Context(), ref("org/public:1")); !open || err != nil {
		t.Errorf("a minute later: open %v, %v", open, err)
	}
	now = now.Add(2 * time.Hour)
	if open, err := c.IsOpen(t.Context(), ref("org/public:1")); open || err != nil {
		t.Errorf("closed meanwhile: open %v, %v", open, err)
	}
}

// A missing image does not affect the visibility of others in its repository.
func TestMissingImageHidesNone(t *testing.T) {
	t.Parallel()
	_, ref := newHub(t, false)
	c := newClient(t, Config{Logins: loggedIn})
	if open, err := c.IsOpen(t.Context(), ref("org/public:none")); open || !errors.Is(err, api.ErrRegistryNotFound) {
		t.Errorf("open %v, %v", open, err)
	}
	if open, err := c.IsOpen(t.Context(), ref("org/public:1")); !open || err != nil {
		t.Errorf("open %v, %v", open, err)
	}
}

// With a mirror, visibility is checked at the mirror, which has its own logins.
func TestOpenAtMirror(t *testing.T) {
	t.Parallel()
	h, mirror := newHub(t, false)
	host := mirror("x").Host
	c := newClient(t, Config{
		Instead: map[string]string{"registry.invalid": "http://" + host + "/public", "other.invalid": "http://" + host + "/own"},
		Logins: func(of, repo string) ([]login.Secret, error) {
			if of != host {
				t.Errorf("a login for %s", of)
			}
			return loggedIn(of, repo)
		},
	})
	for name, want := range map[string]bool{"registry.invalid/app:1": true, "other.invalid/app:1": false} {
		ref, err := ParseRef(name)
		if err != nil {
			t.Fatal(err)
		}
		if open, err := c.IsOpen(t.Context(), ref); open != want || err != nil || !c.HasLogin(ref) {
			t.Errorf("%s: open %v, %v", name, open, err)
		}
	}
	if h.times("HEAD") == 0 {
		t.Error("the mirror was not asked")
	}
}
