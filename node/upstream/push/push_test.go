package push

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
)

func TestPush(t *testing.T) {
	run(t, "needs four requests for each blob", func(t *testing.T, f *fake) {
		r, img := f.open(), f.image(1, 9)
		img.Blobs = append(img.Blobs, BlobOf(nil))
		f.mustPush(r, img)
		f.wantCounts(map[string]int{"HEAD": 10, "POST": 10, "PATCH": 10, "PUT": 10})
		f.wantCounts(map[string]int{"ping": 1, "token": 1, "manifest": 1})
		if !r.Has(t.Context(), img) {
			t.Error("Has = false after the push")
		}
		if img.Manifest = []byte("{}"); r.Has(t.Context(), img) {
			t.Error("Has = true for another manifest")
		}
	})
	run(t, "opens shared blobs once, and present ones never", func(t *testing.T, f *fake) {
		f.add(ownRepo, layerData(1))
		r := f.open()
		var pushes sync.WaitGroup
		for first := 1; first <= 3; first++ {
			pushes.Go(func() { f.mustPush(r, f.image(first, 3)) })
		}
		pushes.Wait()
		f.wantCounts(map[string]int{"HEAD": 3})
		if f.opened != 2 {
			t.Errorf("opened %d blobs, want 2", f.opened)
		}
	})
	run(t, "creates a repository that denies reads", func(t *testing.T, f *fake) {
		f.fail("HEAD", always, status(http.StatusUnauthorized))
		f.mustPush(f.open(), f.image(1, 9))
		f.wantCounts(map[string]int{"HEAD": 18})
	})
	run(t, "reports a blob that cannot be read", func(t *testing.T, f *fake) {
		broken, img := errors.New("broken disk"), f.image(1, 1)
		img.Blobs[0].Open = func() (io.ReadCloser, error) { return io.NopCloser(iotest.ErrReader(broken)), nil }
		if err := f.open().Push(t.Context(), img); !errors.Is(err, broken) {
			t.Errorf("Push = %v, want %v", err, broken)
		}
		f.wantCounts(map[string]int{"POST": 1, "manifest": 0})
	})
}

func TestLogins(t *testing.T) {
	run(t, "podman's beside an unrelated file of Docker", func(t *testing.T, f *fake) {
		t.Setenv("DOCKER_AUTH_CONFIG", "")
		saveLogin(t, "DOCKER_CONFIG", "config.json", authFile("other.example.com", "reader"))
		saveLogin(t, "XDG_RUNTIME_DIR", "containers/auth.json", authFile("example.com", "writer"))
		f.mustPush(f.open(), f.image(1, 1))
	})
	run(t, "each until one may write", func(t *testing.T, f *fake) {
		t.Setenv("DOCKER_AUTH_CONFIG", authFile("example.com", "wrong"))
		saveLogin(t, "DOCKER_CONFIG", "config.json", authFile("example.com", "reader"))
		saveLogin(t, "XDG_RUNTIME_DIR", "containers/auth.json", authFile("example.com", "writer"))
		f.setFault(func(kind string, _ http.ResponseWriter, r *http.Request) bool {
			if user, _, _ := r.BasicAuth(); user == "wrong" && f.count("token") > 1 {
				t.Error("a wrong password was sent again")
			}
			return false
		})
		r := f.open()
		f.mustPush(r, f.image(1, 9))
		before := f.count("POST")
		f.mustPush(r, f.image(10, 10))
		f.wantCounts(map[string]int{"PATCH": 10, "POST": before + 1})
	})
	run(t, "another for a tag whose blobs are present", func(t *testing.T, f *fake) {
		t.Setenv("DOCKER_AUTH_CONFIG", authFile("example.com", "reader"))
		saveLogin(t, "DOCKER_CONFIG", "config.json", authFile("example.com", "writer"))
		f.add(ownRepo, layerData(1))
		f.mustPush(f.open(), f.image(1, 1))
	})
	for _, user := range []string{"reader", "wrong"} {
		run(t, "denied for "+user, func(t *testing.T, f *fake) {
			t.Setenv("DOCKER_AUTH_CONFIG", authFile("example.com", user))
			saveLogin(t, "DOCKER_CONFIG", "config.json", "{")
			err := f.open().Push(t.Context(), f.image(1, 1))
			if !IsDenied(err) || !strings.Contains(err.Error(), "config.json") {
				t.Errorf("Push = %v, want a denial that names the unreadable file", err)
			}
			if got := f.count("POST"); got > 2 {
				t.Errorf("got %d POST requests, want at most 2", got)
			}
		})
	}
	run(t, "basic authentication", func(t *testing.T, f *fake) {
		f.setFault(func(_ string, w http.ResponseWriter, r *http.Request) bool {
			if user, _, _ := r.BasicAuth(); user == "writer" {
				f.repo(ownRepo).ServeHTTP(w, r)
				return true
			}
			w.Header().Set("WWW-Authenticate", `Basic realm="fake"`)
			w.WriteHeader(http.StatusUnauthorized)
			return true
		})
		f.mustPush(f.open(), f.image(1, 1))
	})
	run(t, "a token server that only later requests name", func(t *testing.T, f *fake) {
		f.fail("ping", always, status(http.StatusOK))
		f.mustPush(f.open(), f.image(1, 1))
	})
}

// relocate changes the Location of new uploads to prefix, the original path, and suffix.
func (f *fake) relocate(prefix, suffix string, others fault) {
	f.setFault(func(kind string, w http.ResponseWriter, r *http.Request) bool {
		if kind != "POST" {
			return others(kind, w, r)
		}
		original := httptest.NewRecorder()
		f.serve(original, r)
		w.Header().Set("Location", prefix+original.Header().Get("Location")+suffix)
		w.WriteHeader(original.Code)
		return true
	})
}

func noFault(string, http.ResponseWriter, *http.Request) bool { return false }

func TestLocations(t *testing.T) {
	run(t, "plain HTTP behind a proxy is upgraded", func(t *testing.T, f *fake) {
		f.relocate("http://example.com", "", noFault)
		f.mustPush(f.open(), f.image(1, 1))
	})
	run(t, "plain HTTP elsewhere is refused", func(t *testing.T, f *fake) {
		f.relocate("http://storage.example.com", "", noFault)
		if err := f.open().Push(t.Context(), f.image(1, 1)); !errors.Is(err, errNoTLS) {
			t.Errorf("Push = %v, want %v", err, errNoTLS)
		}
	})
	run(t, "a private address is refused", func(t *testing.T, f *fake) {
		f.relocate("https://127.0.0.1", "", noFault)
		if err := f.open().Push(t.Context(), f.image(1, 1)); !errors.Is(err, errPrivateAddress) {
			t.Errorf("Push = %v, want %v", err, errPrivateAddress)
		}
	})
	run(t, "another host gets no token", func(t *testing.T, f *fake) {
		f.setFault(func(kind string, w http.ResponseWriter, r *http.Request) bool {
			switch {
			case kind != "HEAD":
				return false
			case r.Host == "example.com":
				http.Redirect(w, r, "https://storage.example.com/blob", http.StatusTemporaryRedirect)
			case r.Header.Get("Authorization") != "":
				t.Error("the storage got the token")
			}
			return true
		})
		if err := f.open().Push(t.Context(), f.image(1, 1)); err != nil {
			t.Error(err)
		}
		f.wantCounts(map[string]int{"HEAD": 2, "POST": 0})
	})
	answers := map[string]http.HandlerFunc{
		"an echo": func(w http.ResponseWriter, r *http.Request) {
			http.Error(w, r.URL.String()+" "+r.Header.Get("Authorization"), http.StatusBadRequest)
		},
		"a reset": reset,
		"silence": silence,
	}
	for name, answer := range answers {
		run(t, "errors hide the state after "+name, func(t *testing.T, f *fake) {
			f.relocate("", "?_state=hidden-state", func(kind string, w http.ResponseWriter, r *http.Request) bool {
				if kind == "PATCH" {
					answer(w, r)
				}
				return kind == "PATCH"
			})
			img := f.image(1, 1)
			err := f.open().Push(t.Context(), img)
			if err == nil || !strings.Contains(err.Error(), img.Blobs[0].Digest.String()+": PATCH") {
				t.Fatalf("Push = %v, want an error that names the request", err)
			}
			if strings.Contains(err.Error(), "hidden") || strings.Contains(err.Error(), "token-") {
				t.Errorf("Push = %v, which shows a secret", err)
			}
		})
	}
}
