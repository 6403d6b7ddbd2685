package login

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
)

// helperTimeout limits the run time of a credential helper. Some helpers call cloud APIs.
const helperTimeout = 10 * time.Second

// identityUser is the user name that marks the password as an identity token.
const identityUser = "<token>"

// Reader reads registry credentials from auth files and credential helpers. The zero value is ready to use.
type Reader struct {
	run func(name, server string) (Secret, error) // queries a credential helper; nil runs the real program

	mu          sync.Mutex
	slowResults *cache.LRU[[2]string, cachedSecret] // cached answers of slow credential helpers, by helper and server
}

type cachedSecret struct {
	secret Secret
	err    error
	until  time.Time
}

// queryHelper runs a credential helper; calls are serialized. If the helper takes a second or more, for example to
// unlock a keyring, its result is cached for 30 times that duration, so that a pull does not wait twice.
func (r *Reader) queryHelper(name, server string) (Secret, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.slowResults == nil {
		r.slowResults = cache.New[[2]string, cachedSecret](maxTokens)
	}
	key, begin := [2]string{name, server}, time.Now()
	if a, ok := r.slowResults.Get(key); ok && begin.Before(a.until) {
		return a.secret, a.err
	}
	run := r.run
	if run == nil {
		run = runHelper
	}
	s, err := run(name, server)
	if took := time.Since(begin); took >= time.Second {
		r.slowResults.Set(key, cachedSecret{s, err, time.Now().Add(30 * took)})
	}
	return s, err
}

// runHelper runs a credential helper of Docker
// (https://github.com/docker/docker-credential-helpers#development):
//
//	$ echo quay.io | docker-credential-pass get
//	{"ServerURL":"quay.io","Username":"alice","Secret":"…"}
func runHelper(name, server string) (Secret, error) {
	ctx, cancel := context.WithTimeout(context.Background(), helperTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "docker-credential-"+name, "get")
	cmd.Stdin = strings.NewReader(server + "\n")
	cmd.WaitDelay = time.Second
	var out bytes.Buffer
	cmd.Stdout = &out
	err := cmd.Run()
	said := strings.TrimSpace(out.String())
	switch {
	case err == nil:
		return decodeHelper(out.Bytes())
	case strings.HasPrefix(said, "credentials not found"): // the helper has no login for this server
		return Secret{}, nil
	case errors.Is(err, exec.ErrNotFound):
		return Secret{}, fmt.Errorf("the credential helper docker-credential-%s is not in the PATH of this node", name)
	}
	return Secret{}, fmt.Errorf("the credential helper docker-credential-%s fails: %w: %.200q", name, err, said)
}

func decodeHelper(b []byte) (Secret, error) {
	var a struct{ Username, Secret string }
	if err := json.Unmarshal(b, &a); err != nil {
		return Secret{}, fmt.Errorf("a credential helper does not answer with JSON: %w", err)
	}
	return NewSecret(a.Username, a.Secret), nil
}

// NewSecret returns a Secret for user and password. If user is "<token>", password is an identity token.
func NewSecret(user, password string) Secret {
	if user == identityUser {
		return Secret{Identity: password}
	}
	return Secret{User: user, Password: password}
}
