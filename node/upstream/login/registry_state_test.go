package login

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const withHelper = `{"credsStore":"mock"}`

// A loginLab has a config.json, a credential helper and the registry x.io, in virtual time.
type loginLab struct {
	t          *testing.T
	dir        string
	reader     Reader
	authorizer *Authorizer

	issued, accepted string // the passwords of the helper and of the token server
	helperErr        error
	helperTakes      time.Duration // for x.io
	anonymousToken   int           // the token server's status for an anonymous request
	anonymousPull    int           // the registry's status for an anonymous token
	runs, rejections atomic.Int32
}

func runLoginLab(t *testing.T, name string, test func(*testing.T, *loginLab)) {
	t.Run(name, func(t *testing.T) {
		l := &loginLab{dir: t.TempDir(), issued: "right", accepted: "right", anonymousToken: 200, anonymousPull: 401}
		for _, name := range []string{"DOCKER_CONFIG", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME"} {
			t.Setenv(name, l.dir)
		}
		t.Setenv("REGISTRY_AUTH_FILE", "")
		t.Setenv("DOCKER_AUTH_CONFIG", "")
		synctest.Test(t, func(t *testing.T) {
			l.t, l.reader.run = t, l.runHelper
			l.authorizer = New(Config{Registry: "x.io", Secrets: l.reader.Lookup})
			l.save(withHelper)
			test(t, l)
		})
	})
}

func (l *loginLab) save(config string) {
	time.Sleep(time.Millisecond)
	path := filepath.Join(l.dir, "config.json")
	err := errors.Join(os.WriteFile(path, []byte(config), 0o600), os.Chtimes(path, time.Now(), time.Now()))
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *loginLab) runHelper(_, server string) (Secret, error) {
	if server != "x.io" {
		return Secret{}, nil
	}
	l.runs.Add(1)
	time.Sleep(l.helperTakes)
	return NewSecret("ann", l.issued), l.helperErr
}

func (l *loginLab) send(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	_, password, _ := req.BasicAuth()
	switch isToken := req.URL.Path == "/token"; {
	case isToken && password == "":
		w.WriteHeader(l.anonymousToken)
		gives("anonymous")(w, req)
	case isToken && password == l.accepted:
		gives(password)(w, req)
	case isToken:
		l.rejections.Add(1)
		w.WriteHeader(http.StatusUnauthorized)
	case req.Header.Get("Authorization") == "Bearer anonymous":
		w.WriteHeader(l.anonymousPull)
	default:
		wants("Bearer "+l.accepted, `Bearer realm="https://x.io/token"`)(w, req)
	}
	return w.Result(), nil
}

func (l *loginLab) pull() error {
	req := httptest.NewRequest(http.MethodGet, "https://x.io/v2/app/manifests/1", nil)
	res, loggedIn, err := l.authorizer.Do(req, "repository:app:pull", l.send)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return errors.New(res.Status)
	}
	if !loggedIn && l.anonymousPull != http.StatusOK {
		l.t.Error("a private image counts as public")
	}
	return nil
}

func TestWhenHelperRunsAgain(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*loginLab)
		runs   int32
		works  bool
	}{
		"no change":        {func(*loginLab) { time.Sleep(helperLoginTTL - 1) }, 1, true},
		"time passes":      {func(*loginLab) { time.Sleep(helperLoginTTL) }, 2, true},
		"file saved again": {func(l *loginLab) { l.save(withHelper) }, 2, true},
		"password expires": {func(l *loginLab) { l.issued, l.accepted = "new", "new" }, 2, true},
		"password expires, 404 for others": {func(l *loginLab) {
			l.issued, l.accepted, l.anonymousPull = "new", "new", 404
		}, 2, true},
		"password revoked":      {func(l *loginLab) { l.accepted = "other" }, 2, false},
		"logout":                {func(l *loginLab) { l.issued = ""; l.save(withHelper) }, 2, false},
		"logout without a file": {func(l *loginLab) { l.issued = ""; time.Sleep(helperLoginTTL) }, 2, false},
	} {
		runLoginLab(t, name, func(t *testing.T, l *loginLab) {
			l.helperTakes = 750 * time.Millisecond
			pullMany := func(works bool) {
				var wg sync.WaitGroup
				for range 10 {
					wg.Go(func() {
						if err := l.pull(); (err == nil) != works {
							t.Errorf("got %v, want success: %v", err, works)
						}
					})
				}
				wg.Wait()
			}
			pullMany(true)
			tt.change(l)
			pullMany(tt.works)
			pullMany(tt.works)
			if got := l.runs.Load(); got != tt.runs {
				t.Errorf("the helper ran %d times, want %d", got, tt.runs)
			}
		})
	}
}

func TestSlowHelper(t *testing.T) {
	runLoginLab(t, "holds up no other registry", func(t *testing.T, l *loginLab) {
		l.helperTakes = helperTimeout
		done, began := make(chan error), time.Now()
		go func() { done <- l.pull() }()
		synctest.Wait()
		if _, err := l.reader.Lookup("y.io", ""); err != nil || time.Since(began) > 0 {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		<-done
		time.Sleep(4 * time.Minute)
		if err := l.pull(); err != nil || l.runs.Load() != 1 {
			t.Errorf("%v after %d runs", err, l.runs.Load())
		}
	})
}

func TestFailingHelper(t *testing.T) {
	for name, tt := range map[string]struct {
		config              string
		token, pull         int
		works, blamesHelper bool
	}{
		"public image":               {token: 200, pull: 200, works: true},
		"registry needs a login":     {token: 200, pull: 401, blamesHelper: true},
		"token server needs a login": {token: 403, pull: 401, blamesHelper: true},
		"missing image":              {token: 200, pull: 404},
		"another login is refused":   {config: `{"credsStore":"mock","auths":{"x.io":{"auth":"dTpw"}}}`, token: 200, pull: 401},
	} {
		runLoginLab(t, name, func(t *testing.T, l *loginLab) {
			l.save(cmp.Or(tt.config, withHelper))
			l.anonymousToken, l.anonymousPull = tt.token, tt.pull
			l.issued, l.helperErr = "", fmt.Errorf("%w fails", errHelper)
			if err := l.pull(); (err == nil) != tt.works || errors.Is(err, ErrHelperFailed) != tt.blamesHelper {
				t.Errorf("got %v", err)
			}
			l.issued, l.helperErr = "right", nil
			time.Sleep(minHelperPause)
			if err := l.pull(); err != nil {
				t.Errorf("after the helper has recovered: %v", err)
			}
		})
	}
}

func TestHelperIsTriedAgainSoon(t *testing.T) {
	runLoginLab(t, "timeout", func(t *testing.T, l *loginLab) {
		l.issued, l.helperErr, l.helperTakes = "", errHelper, helperTimeout
		for _, wait := range []time.Duration{helperTimeout, hungHelperWait, 0} {
			began := time.Now()
			if err := l.pull(); !errors.Is(err, ErrHelperFailed) || time.Since(began) != wait {
				t.Errorf("got %v after %s, want the helper's failure after %s", err, time.Since(began), wait)
			}
			time.Sleep(minHelperPause)
		}
		synctest.Wait()
		l.issued, l.helperErr, l.helperTakes = "right", nil, time.Second
		time.Sleep(minHelperPause)
		if err := l.pull(); err != nil {
			t.Errorf("after the helper has recovered: %v", err)
		}
	})
	runLoginLab(t, "not found", func(t *testing.T, l *loginLab) {
		l.save(`{"credHelpers":{"x.io":"mock"}}`)
		l.helperTakes = time.Second
		for range 2 { // the second time, a token is left
			l.issued = ""
			if err := l.pull(); !errors.Is(err, ErrHelperFailed) || !errors.Is(err, ErrHelperHasNoLogin) {
				t.Errorf("got %v, want the helper's failure", err)
			}
			l.issued = "right"
			time.Sleep(minHelperPause)
			if err := l.pull(); err != nil {
				t.Errorf("after the helper has recovered: %v", err)
			}
			time.Sleep(helperLoginTTL)
		}
	})
}

func TestLockout(t *testing.T) {
	config := text("x.io", "ann", "right")
	for name, end := range map[string]func(*loginLab){
		"ends by itself":    func(*loginLab) { time.Sleep(minLockout) },
		"ends with a login": func(l *loginLab) { l.save(config) },
	} {
		for _, status := range []int{401, 404} {
			runLoginLab(t, fmt.Sprint(name, "/", status), func(t *testing.T, l *loginLab) {
				l.save(config)
				l.anonymousPull = status
				for range 2 { // after a success, the next lockout is short again
					time.Sleep(defaultTokenTTL)
					for _, l.accepted = range []string{"other", "right"} {
						if err := l.pull(); err == nil {
							t.Fatal("the login is not locked out")
						}
					}
					end(l)
					if err := l.pull(); err != nil {
						t.Fatal(err)
					}
				}
			})
		}
	}
	runLoginLab(t, "grows", func(t *testing.T, l *loginLab) {
		l.issued = "wrong"
		var sentAt []int
		for second := 0; second < 1300; second += 2 {
			_ = l.pull()
			if int(l.rejections.Load()) > len(sentAt) {
				sentAt = append(sentAt, second)
			}
			time.Sleep(2 * time.Second)
		}
		if want := []int{0, 2, 10, 42, 170, 682, 1282}; !slices.Equal(sentAt, want) {
			t.Errorf("the password was sent at seconds %v, want %v", sentAt, want)
		}
	})
}
