package api

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/typed"
)

// ErrBadUsers: a file of users that cannot be used.
var ErrBadUsers = errors.New("cannot use the file of users")

// Bounds of a file of users.
const (
	maxUsersFile = 1 << 20
	maxUsers     = 4096
	maxCost      = 14 // a second or so of computing for each new password
)

// authCacheTTL is how long a password that was right is not computed again, and
// maxAuthCache how many are remembered.
const (
	authCacheTTL = 5 * time.Minute
	maxAuthCache = 1024
)

// Users are names and passwords for HTTP Basic, in the format of Apache's htpasswd
// with bcrypt, as the registry of Docker has it:
//
//	htpasswd -Bn alice >> users
//
// The file is read again when it changes.
type Users struct {
	file  string
	slots chan struct{} // bcrypt is slow on purpose: so many at once
	key   []byte        // for the HMAC in authCache

	// authCache maps the HMAC of a verified name, hash and password to its expiry.
	authCache *cache.LRU[[sha256.Size]byte, time.Time]

	mu        sync.Mutex
	hashes    map[string][]byte
	dummyHash []byte // see dummyHashLike
	modTime   time.Time
}

// LoadUsers reads a file of users.
func LoadUsers(file string) (*Users, error) {
	u := &Users{
		file:      file,
		slots:     make(chan struct{}, 4),
		key:       make([]byte, 32),
		authCache: cache.New[[sha256.Size]byte, time.Time](maxAuthCache),
	}
	if _, err := rand.Read(u.key); err != nil {
		return nil, err
	}
	if err := u.refresh(); err != nil {
		return nil, err
	}
	return u, nil
}

// refresh reads the file if it has changed. A broken one changes nothing.
func (u *Users) refresh() error {
	changed, err := modTimes(u.file)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadUsers, err)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.hashes != nil && changed[0].Equal(u.modTime) {
		return nil
	}
	b, err := typed.ReadFile(u.file, maxUsersFile)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadUsers, err)
	}
	hashes, err := parseUsers(b)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrBadUsers, u.file, err)
	}
	nobody, err := dummyHashLike(hashes)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadUsers, err)
	}
	u.hashes, u.dummyHash, u.modTime = hashes, nobody, changed[0]
	return nil
}

// parseUsers takes lines apart: NAME:HASH, empty ones and comments.
func parseUsers(b []byte) (map[string][]byte, error) {
	users := map[string][]byte{}
	n := 0
	for l := range bytes.Lines(b) {
		n++
		l = bytes.TrimSpace(l)
		if len(l) == 0 || l[0] == '#' {
			continue
		}
		name, hash, ok := bytes.Cut(l, []byte(":"))
		cost, err := bcrypt.Cost(hash)
		switch {
		case !ok || len(name) == 0 || len(name) > 255:
			return nil, fmt.Errorf("line %d: use NAME:HASH", n)
		case err != nil:
			return nil, fmt.Errorf("line %d: %q has no bcrypt hash; make one with htpasswd -B", n, name)
		case cost > maxCost:
			return nil, fmt.Errorf("line %d: a bcrypt cost of %d is over %d", n, cost, maxCost)
		case users[string(name)] != nil:
			return nil, fmt.Errorf("line %d: %q appears twice", n, name)
		case len(users) == maxUsers:
			return nil, fmt.Errorf("line %d: more than %d users", n, maxUsers)
		}
		users[string(name)] = bytes.Clone(hash)
	}
	if len(users) == 0 {
		return nil, errors.New("it has no users")
	}
	return users, nil
}

// dummyHashLike is what the password of an unknown user is compared with, so that it
// takes as long as that of a known one.
func dummyHashLike(hashes map[string][]byte) ([]byte, error) {
	cost := bcrypt.MinCost
	for _, h := range hashes {
		c, err := bcrypt.Cost(h)
		if err != nil {
			return nil, err
		}
		cost = max(cost, c)
	}
	return bcrypt.GenerateFromPassword([]byte(rand.Text()), cost)
}

// check tells whether name and password are those of a user.
func (u *Users) check(ctx context.Context, name, password string) bool {
	_ = u.refresh() // those read before stay
	u.mu.Lock()
	hash, known := u.hashes[name]
	if !known {
		hash = u.dummyHash
	}
	mark := u.cacheKey(name, hash, password)
	until, ok := u.authCache.Get(mark)
	u.mu.Unlock()
	if known && ok && time.Now().Before(until) {
		return true
	}
	if len(password) > 72 { // bcrypt looks at no more
		return false
	}
	select {
	case u.slots <- struct{}{}:
		defer func() { <-u.slots }()
	case <-ctx.Done():
		return false
	}
	if bcrypt.CompareHashAndPassword(hash, []byte(password)) != nil || !known {
		return false
	}
	u.authCache.Set(mark, time.Now().Add(authCacheTTL))
	return true
}

func (u *Users) cacheKey(name string, hash []byte, password string) (out [sha256.Size]byte) {
	m := hmac.New(sha256.New, u.key)
	fmt.Fprintf(m, "%q %q %q", name, hash, password)
	copy(out[:], m.Sum(nil))
	return out
}

// registryError answers as registries do, so that clients show the message.
func registryError(w http.ResponseWriter, status int, code, message string) {
	h := w.Header()
	h.Set("Docker-Distribution-Api-Version", "registry/2.0")
	h.Set("Content-Type", "application/json")
	body, _ := json.Marshal(map[string]any{ // strings always encode
		"errors": []map[string]any{{"code": code, "message": message, "detail": nil}},
	})
	w.WriteHeader(status)
	_, _ = w.Write(body) // to a HEAD the server sends none
}

// refuseClient is the refusal of a registry.
func refuseClient(w http.ResponseWriter, err error) {
	message := err.Error()
	if errors.Is(err, errNotHost) {
		message += "; dockchain run --registry-host NAME lets clients use another name"
	}
	registryError(w, http.StatusForbidden, "DENIED", message)
}

// loginHint says what is missing of a login. Programs without one send none, or an empty
// user (podman, skopeo); a token stands in the place of a password, with no user or with
// <token>.
func loginHint(name, password string) string {
	switch {
	case name == "" && password == "":
		return "this registry needs a login"
	case name == "" || name == "<token>":
		return "this registry needs a user name and a password, not a token"
	case password == "":
		return "this registry needs the password of " + strings.Map(printable, name)
	}
	return "the user name or the password is wrong"
}

func printable(r rune) rune {
	if r <= ' ' || r > '~' {
		return -1
	}
	return r
}
