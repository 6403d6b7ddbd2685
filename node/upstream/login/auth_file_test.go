package login

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// text is a config.json with one login.
func text(key, user, password string) string {
	return fmt.Sprintf(`{"auths":{%q:{"auth":%q}}}`, key, base64.StdEncoding.EncodeToString([]byte(user+":"+password)))
}

func noHelper(helperKey) (Secret, error) { return Secret{}, errors.New("a helper was asked") }

// Credential keys match in all spellings that docker, podman and users write, and match no other host.
func TestSpellingsOfHosts(t *testing.T) {
	t.Parallel()
	for key, tt := range map[string]struct{ is, isNot []string }{
		"quay.io":                            {[]string{"quay.io/a/b", "quay.io:443/a"}, []string{"quay.io:5000/a", "a.quay.io/a", "quay.io.example/a", "docker.io/a"}},
		"https://quay.io":                    {[]string{"quay.io/a/b"}, nil},
		"https://quay.io/v1/":                {[]string{"quay.io/a/b"}, nil},
		"http://quay.io/v2/":                 {[]string{"quay.io/a/b"}, nil},
		"quay.io/v2/":                        {[]string{"quay.io/a/b"}, nil},
		"Quay.IO":                            {[]string{"quay.io/a/b"}, nil},
		"quay.io:443":                        {[]string{"quay.io/a/b", "quay.io:443/a"}, nil},
		"localhost:5000":                     {[]string{"localhost:5000/a"}, []string{"localhost/a", "localhost:5001/a"}},
		"[::1]:5000":                         {[]string{"[::1]:5000/a"}, []string{"[::1]:5001/a"}},
		"https://index.docker.io/v1/":        {[]string{"docker.io/library/a", "registry-1.docker.io/a/b", "index.docker.io/a/b"}, []string{"quay.io/a"}},
		"docker.io":                          {[]string{"registry-1.docker.io/a/b"}, nil},
		"https://registry-1.docker.io/v2/":   {[]string{"registry-1.docker.io/a/b"}, nil},
		"quay.io/org":                        {[]string{"quay.io/org/app", "quay.io/org"}, []string{"quay.io/other/app", "quay.io/organ/app"}},
		"quay.io/org/app":                    {[]string{"quay.io/org/app"}, []string{"quay.io/org/other", "quay.io/org"}},
		"https://gitlab.example/some/thing/": {[]string{"gitlab.example/org/app"}, nil},
	} {
		f, err := decodeFile([]byte(text(key, "alice", "a:b")))
		if err != nil {
			t.Fatal(err)
		}
		for i, names := range [][]string{tt.is, tt.isNot} {
			for _, name := range names {
				host, repo, _ := strings.Cut(name, "/")
				got, err := findSecrets([]authFile{f}, host, repo, noHelper)
				if found := slices.Equal(got, []Secret{{User: "alice", Password: "a:b"}}); err != nil || found != (i == 0) {
					t.Errorf("%s for %s: %v, %v", key, name, got, err)
				}
			}
		}
	}
}

// Lookup understands the credentials that each login method saves.
func TestCredentialFormats(t *testing.T) {
	t.Parallel()
	zeros := "00000000-0000-0000-0000-000000000000"
	for name, tt := range map[string]struct {
		text string
		want []Secret
	}{
		"az acr login":      {fmt.Sprintf(`{"auths":{"x.io":{"auth":%q,"identitytoken":"id"}}}`, base64.StdEncoding.EncodeToString([]byte(zeros+":"))), []Secret{{User: zeros, Identity: "id"}}},
		"by hand":           {`{"auths":{"x.io":{"username":"u","password":"p"}}}`, []Secret{{User: "u", Password: "p"}}},
		"a token":           {`{"auths":{"x.io":{"registrytoken":"t"}}}`, []Secret{{Bearer: "t"}}},
		"without =":         {`{"auths":{"x.io":{"auth":"dTpwcA"}}}`, []Secret{{User: "u", Password: "pp"}}},
		"a byte-order mark": {"\ufeff" + `{"auths":{"x.io":{"auth":"dTpwcA=="}}}`, []Secret{{User: "u", Password: "pp"}}},
		"logged out":        {`{"auths":{}}`, nil}, "nothing": {"", nil}, "an empty entry": {`{"auths":{"x.io":{}}}`, nil},
		"several, the nearest first": {`{"auths":{"x.io":{"auth":"dTpw"},"x.io/org/app":{"auth":"djpw"},"x.io/org":{"auth":"dzpw"}}}`,
			[]Secret{{User: "v", Password: "p"}, {User: "w", Password: "p"}, {User: "u", Password: "p"}}},
		"a helper for it":     {`{"auths":{"x.io":{}},"credHelpers":{"x.io":"one"},"credsStore":"two"}`, []Secret{{User: "one", Password: "x.io"}}},
		"a store":             {`{"auths":{"https://x.io":{}},"credsStore":"two"}`, []Secret{{User: "two", Password: "https://x.io"}}},
		"a store by its own":  {`{"credsStore":"two"}`, []Secret{{User: "two", Password: "x.io"}}},
		"a helper for others": {`{"credHelpers":{"y.io":"one"}}`, nil},
	} {
		f, err := decodeFile([]byte(tt.text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		got, err := findSecrets([]authFile{f}, "x.io", "org/app", func(key helperKey) (Secret, error) {
			helper, server := key.name, key.server
			return Secret{User: helper, Password: server}, nil
		})
		if err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v, %v; want %v", name, got, err, tt.want)
		}
	}
}

// A browser login to Docker Hub saves the Docker CLI's own tokens next to the password, in the file or in a credential
// store. Lookup must use the password.
func TestLoginByBrowser(t *testing.T) {
	t.Parallel()
	const hub = "https://index.docker.io/v1/"
	for name, text := range map[string]string{
		"in a store":            `{"auths":{"https://index.docker.io/v1/":{},"https://index.docker.io/v1/access-token":{},"https://index.docker.io/v1/refresh-token":{},"registry-1.docker.io":{}},"credsStore":"s"}`,
		"in a store, unnamed":   `{"auths":{"https://index.docker.io/v1/refresh-token":{}},"credsStore":"s"}`,
		"in the file":           `{"auths":{"https://index.docker.io/v1/":{"auth":"czpodHRwczovL2luZGV4LmRvY2tlci5pby92MS8="},"https://index.docker.io/v1/access-token":{"auth":"czp0"},"https://index.docker.io/v1/refresh-token":{"auth":"czp0"}}}`,
		"beside another of its": `{"auths":{"docker.io":{"auth":"b2xkOm9sZA=="},"https://index.docker.io/v1/":{"auth":"czpodHRwczovL2luZGV4LmRvY2tlci5pby92MS8="}}}`,
	} {
		f, err := decodeFile([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		got, err := findSecrets([]authFile{f}, "registry-1.docker.io", "alice/private", func(key helperKey) (Secret, error) {
			return Secret{User: key.name, Password: key.server}, nil
		})
		if err != nil || len(got) == 0 || got[0] != (Secret{User: "s", Password: hub}) || slices.ContainsFunc(got, func(s Secret) bool { return s.Password == "t" }) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

// Lookup reads the same files and credential helpers as docker and podman.
func TestLookupSources(t *testing.T) {
	home := t.TempDir()
	for _, name := range []string{"DOCKER_CONFIG", "REGISTRY_AUTH_FILE", "XDG_CONFIG_HOME", "DOCKER_AUTH_CONFIG"} {
		t.Setenv(name, "")
	}
	t.Setenv("HOME", home)
	t.Setenv("XDG_RUNTIME_DIR", filepath.Join(home, "run"))
	t.Setenv("PATH", home+":"+os.Getenv("PATH"))
	write := func(path, text string) {
		t.Helper()
		path = filepath.Join(home, path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	want := func(users ...string) {
		t.Helper()
		got, err := new(Reader).Lookup("x.io", "org/app")
		var have []string
		for _, s := range got {
			have = append(have, s.User+s.Identity)
		}
		if err != nil || !slices.Equal(have, users) {
			t.Errorf("%v, %v; want %v", have, err, users)
		}
	}
	want()
	write(".config/containers/auth.json", text("x.io", "config", "p"))
	write("run/containers/auth.json", text("x.io", "podman", "p"))
	write(".docker/config.json", text("x.io", "docker", "p"))
	want("docker", "podman", "config")
	write("own.json", text("x.io", "own", "p"))
	t.Setenv("REGISTRY_AUTH_FILE", filepath.Join(home, "own.json"))
	t.Setenv("DOCKER_AUTH_CONFIG", text("x.io", "runner", "p"))
	want("own", "runner", "docker", "podman", "config")

	t.Setenv("REGISTRY_AUTH_FILE", "")
	t.Setenv("DOCKER_AUTH_CONFIG", "")
	write("docker-credential-mine", "#!/bin/sh\nread server\n[ \"$1 $server\" = 'get x.io' ] || { echo 'credentials not found in native keychain'; exit 1; }\necho '{\"ServerURL\":\"x.io\",\"Username\":\"<token>\",\"Secret\":\"id\"}'\n")
	t.Setenv("DOCKER_CONFIG", filepath.Join(home, "other"))
	write("other/config.json", `{"credsStore":"mine"}`)
	want("id", "podman", "config")
	if got, err := new(Reader).Lookup("y.io", ""); len(got) > 0 || err != nil {
		t.Errorf("a helper that has nothing: %v, %v", got, err)
	}
	for _, broken := range []string{`{"credsStore":"not-there"}`, `{"auths":`} {
		write("other/config.json", broken)
		if got, err := new(Reader).Lookup("x.io", "org/app"); err == nil || len(got) != 2 {
			t.Errorf("%s: %v, %v", broken, got, err)
		}
	}
}

func TestChallenges(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		`Bearer realm="https://a/t",service="a, b"`:       `[{"bearer":{"realm":"https://a/t","service":"a, b"}}]`,
		`BEARER Realm = "https://a/t" , Service=b`:        `[{"bearer":{"realm":"https://a/t","service":"b"}}]`,
		`Negotiate, Basic realm="x", bearer realm="a\"b"`: `[{"negotiate":{}},{"basic":{"realm":"x"}},{"bearer":{"realm":"a\"b"}}]`,
		`Basic`: `[{"basic":{}}]`, ``: `[]`, `Bearer realm="no end`: `[{"bearer":{"realm":"no end"}}]`,
	} {
		got := []map[string]map[string]string{}
		for _, c := range parseChallenges([]string{in}) {
			got = append(got, map[string]map[string]string{c.scheme: c.params})
		}
		if b, err := json.Marshal(got); err != nil || string(b) != want {
			t.Errorf("%s: %s, %v", in, b, err)
		}
	}
}

// A new login applies at once, whichever status the registry returned before. A rejected login blocks neither other
// logins nor public images.
func TestLoginsAreTried(t *testing.T) {
	t.Parallel()
	old, good, bad := Secret{User: "u", Password: "old"}, Secret{User: "u", Password: "good"}, Secret{User: "u", Password: "bad"}
	for _, code := range []int{401, 403, 404, 429} {
		for _, scheme := range []string{"basic", "bearer"} {
			t.Run(fmt.Sprint(code, scheme), func(t *testing.T) {
				t.Parallel()
				accepted, tokens := old, 0
				w := newWorld(t, map[string]http.HandlerFunc{"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
					a := r.Header.Get("Authorization")
					switch {
					case r.URL.Path == "/token":
						if a != accepted.basic() && a != "" {
							w.WriteHeader(http.StatusUnauthorized)
							return
						}
						tokens++
						fmt.Fprintf(w, `{"token":"%s%x"}`, accepted.Password, a)
					case scheme == "basic" && a == accepted.basic(), scheme == "bearer" && a == fmt.Sprintf("Bearer %s%x", accepted.Password, accepted.basic()):
					case a == "" || r.URL.Path == "/v2/":
						w.Header().Set("WWW-Authenticate", map[string]string{"basic": `Basic realm="x"`, "bearer": `Bearer realm="https://registry.example/token"`}[scheme])
						w.WriteHeader(http.StatusUnauthorized)
					default:
						w.WriteHeader(code)
					}
				}})
				left := []Secret{old}
				k := New(Config{Registry: "registry.example", Secrets: func(_, repo string) ([]Secret, error) {
					if repo != "org/app" && repo != "" {
						t.Errorf("asked for the password of %q", repo)
					}
					return left, nil
				}})
				const url = "https://registry.example/v2/org/app/manifests/1.0"
				if got, err := w.do(t, k, url); err != nil || got != 200 {
					t.Fatalf("%d, %v", got, err)
				}
				accepted = good
				if got, err := w.do(t, k, url); err == nil && got == 200 {
					t.Error("an old password opens")
				}
				left = []Secret{bad, good}
				if got, err := w.do(t, k, url); code < 404 && (err != nil || got != 200) {
					t.Errorf("after a new login behind one that is wrong: %d, %v", got, err)
				}
				left = []Secret{good}
				if got, err := w.do(t, k, url); err != nil || got != 200 {
					t.Errorf("after a new login: %d, %v", got, err)
				}
			})
		}
	}
}

// A public image can be pulled despite an expired login for its registry.
func TestExpiredLoginHidesNoPublicImage(t *testing.T) {
	t.Parallel()
	w := newWorld(t, map[string]http.HandlerFunc{"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
		switch a := r.Header.Get("Authorization"); {
		case r.URL.Path == "/token" && a != "":
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Path == "/token":
			fmt.Fprint(w, `{"access_token":"public","expires_in":"300"}`)
		default:
			wants("Bearer public", `Bearer realm="https://registry.example/token"`)(w, r)
		}
	}})
	k := New(Config{Registry: "registry.example", Secrets: func(_, _ string) ([]Secret, error) {
		return []Secret{{User: "u", Password: "expired"}}, nil
	}})
	if code, err := w.do(t, k, "https://registry.example/v2/org/app/manifests/1.0"); err != nil || code != 200 {
		t.Errorf("%d, %v", code, err)
	}
}

// If the registry denies access, the error mentions any missing credential helper or unreadable auth file.
func TestUnreadableLoginIsReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t, map[string]http.HandlerFunc{"https://registry.example": wants("Basic x", `Basic realm="x"`)})
	why := errors.New("no such helper")
	k := New(Config{Registry: "registry.example", Secrets: func(_, _ string) ([]Secret, error) { return nil, why }})
	if _, err := w.do(t, k, "https://registry.example/v2/org/app/manifests/1.0"); !errors.Is(err, why) || !errors.Is(err, api.ErrRegistryDenied) {
		t.Errorf("%v", err)
	}
}

// A rejected password is not sent again for a while, to avoid an account lockout.
func TestWrongPasswordIsNotRepeated(t *testing.T) {
	t.Parallel()
	now, shown := time.Unix(1e9, 0), 0
	w := newWorld(t, map[string]http.HandlerFunc{"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
		user, _, _ := r.BasicAuth()
		switch {
		case r.URL.Path != "/token":
			w.Header().Set("WWW-Authenticate", `Bearer realm="https://registry.example/token"`)
			w.WriteHeader(http.StatusUnauthorized)
		case user != "":
			shown++
			w.WriteHeader(http.StatusUnauthorized)
		default:
			fmt.Fprint(w, `{"token":"t"}`)
		}
	}})
	password := "wrong"
	k := New(Config{Registry: "registry.example", Now: func() time.Time { return now }, Secrets: func(_, _ string) ([]Secret, error) {
		return []Secret{{User: "u", Password: password}}, nil
	}})
	for i, want := range []int{1, 1, 2, 3} {
		switch i {
		case 2:
			password = "other"
		case 3:
			now = now.Add(minLockout)
		}
		for range 2 {
			var te *TokenError
			if code, err := w.do(t, k, "https://registry.example/v2/a/manifests/1"); !errors.As(err, &te) {
				t.Errorf("%d, %v", code, err)
			}
		}
		if shown != want {
			t.Errorf("step %d: shown %d times, want %d", i, shown, want)
		}
	}
}

// A registry behind a TLS proxy may name an http token URL, which may redirect within its origin. The password is sent
// nowhere else.
func TestTokenServerBehindProxy(t *testing.T) {
	t.Parallel()
	alice := Secret{User: "alice", Password: "a"}
	for to, want := range map[string]bool{"/token/": true, "https://registry.example/token/": true, "https://other.example/token/": false, "/token": false} {
		w := newWorld(t, map[string]http.HandlerFunc{
			"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
				switch r.URL.Path {
				case "/token":
					http.Redirect(w, r, to+"?"+r.URL.RawQuery, http.StatusMovedPermanently)
				case "/token/":
					wants(alice.basic(), "Basic")(w, r)
					gives("t")(w, r)
				default:
					wants("Bearer t", `Bearer realm="http://registry.example/token"`)(w, r)
				}
			},
			"https://other.example": gives("t"), "http://registry.example": gives("t"),
		})
		k := New(Config{Registry: "registry.example", Secrets: func(host, _ string) ([]Secret, error) {
			return listOf(map[string]Secret{"registry.example": alice}[host]), nil
		}})
		code, err := w.do(t, k, "https://registry.example/v2/a/manifests/1")
		if (err == nil && code == http.StatusOK) != want {
			t.Errorf("%s: %d, %v", to, code, err)
		}
		for _, s := range w.shown {
			if !strings.HasPrefix(s, "https://registry.example: ") {
				t.Errorf("%s: shown %s", to, s)
			}
		}
	}
}

// The registry's original response is returned if other logins do not help.
func TestFailedLoginKeepsResponse(t *testing.T) {
	t.Parallel()
	for _, code := range []int{403, 404, 429} {
		open := true
		w := newWorld(t, map[string]http.HandlerFunc{"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
			switch {
			case !open && r.URL.Path == "/token":
				w.WriteHeader(http.StatusNotFound)
			case !open:
				w.WriteHeader(code)
			case r.URL.Path == "/token":
				gives("t")(w, r)
			default:
				wants("Bearer t", `Bearer realm="https://registry.example/token"`)(w, r)
			}
		}})
		var left []Secret
		k := New(Config{Registry: "registry.example", Secrets: func(_, _ string) ([]Secret, error) { return left, nil }})
		for _, want := range []int{200, code} {
			if got, err := w.do(t, k, "https://registry.example/v2/a/manifests/1"); err != nil || got != want {
				t.Errorf("%d, %v; want %d", got, err, want)
			}
			open, left = false, []Secret{{User: "u", Password: "new"}}
		}
	}
}

// Some registries send a challenge only at /v2/, with a placeholder repository as its scope.
func TestChallengeOnlyAtBaseEndpoint(t *testing.T) {
	t.Parallel()
	w := newWorld(t, map[string]http.HandlerFunc{"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/base/v2/":
			wants("Bearer t", `Bearer realm="https://registry.example/token",scope="repository:user/image:pull"`)(w, r)
		case "/token":
			if got := r.URL.Query()["scope"]; !slices.Equal(got, []string{"repository:org/app:pull"}) {
				t.Errorf("a token for %q", got)
			}
			gives("t")(w, r)
		default:
			if r.Header.Get("Authorization") != "Bearer t" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}
	}})
	if code, err := w.do(t, New(Config{Registry: "registry.example"}), "https://registry.example/base/v2/org/app/manifests/1"); err != nil || code != http.StatusOK {
		t.Errorf("%d, %v", code, err)
	}
}
