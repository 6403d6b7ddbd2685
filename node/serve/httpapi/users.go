package httpapi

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

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/typed"
)

// ErrBadUsers means that the htpasswd file is unreadable or malformed.
var ErrBadUsers = errors.New("cannot use the file of users")

// Limits for an htpasswd file.
const (
	maxUsersFile = 1 << 20
	maxUsers     = 4096
	maxCost      = 14 // highest accepted bcrypt cost; one password check then takes about a second
)

// A successful login is cached for authCacheTTL, to avoid running bcrypt again. The cache holds up to maxAuthCache
// logins.
const (
	authCacheTTL = 5 * time.Minute
	maxAuthCache = 1024
)

// Users holds credentials for HTTP basic authentication. Like Docker's registry, it reads an Apache htpasswd file with
// bcrypt hashes:
//
//	htpasswd -Bn alice >> users
//
// The file is reloaded when it changes.
type Users struct {
	file  string
	slots chan struct{} // semaphore that limits concurrent bcrypt comparisons
	key   []byte        // HMAC key with which verified credentials are hashed for the login cache

	// authCache maps the HMAC of a verified name, hash and password to its expiry.
	authCache *lru.LRU[[sha256.Size]byte, time.Time]

	mu        sync.Mutex
	hashes    map[string][]byte
	dummyHash []byte // checked for unknown users, so that timing does not reveal who exists
	modTime   time.Time
}

// LoadUsers loads an htpasswd file.
func LoadUsers(file string) (*Users, error) {
	u := &Users{
		file:      file,
		slots:     make(chan struct{}, 4),
		key:       make([]byte, 32),
		authCache: lru.New[[sha256.Size]byte, time.Time](maxAuthCache),
	}
	if _, err := rand.Read(u.key); err != nil {
		return nil, err
	}
	if err := u.refresh(); err != nil {
		return nil, err
	}
	return u, nil
}

// refresh reloads the file if it has changed. On error, the previous users stay in effect.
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
	dummy, err := dummyHashLike(hashes)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadUsers, err)
	}
	u.hashes, u.dummyHash, u.modTime = hashes, dummy, changed[0]
	return nil
}

// parseUsers parses NAME:HASH lines, skipping blank lines and comments.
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

// dummyHashLike returns a random bcrypt hash with the highest cost in hashes. Unknown users are checked against it, so
// that timing does not reveal which users exist.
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

// check reports whether name and password match a user.
func (u *Users) check(ctx context.Context, name, password string) bool {
	_ = u.refresh() // on error, keep the previous users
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
	if len(password) > 72 { // bcrypt ignores further bytes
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

// registryError writes an error in the registry API's format, so that clients display the message.
func registryError(w http.ResponseWriter, status int, code, message string) {
	h := w.Header()
	h.Set("Docker-Distribution-Api-Version", "registry/2.0")
	h.Set("Content-Type", "application/json")
	body, _ := json.Marshal(map[string]any{ // strings always encode
		"errors": []map[string]any{{"code": code, "message": message, "detail": nil}},
	})
	w.WriteHeader(status)
	_, _ = w.Write(body) // net/http drops the body for HEAD
}

// refuseRegistryClient writes err as a 403 DENIED registry error.
func refuseRegistryClient(w http.ResponseWriter, err error) {
	message := err.Error()
	if errors.Is(err, errNotHost) {
		message += "; the setting registry_host (--registry-host NAME) lets clients use another name"
	}
	registryError(w, http.StatusForbidden, "DENIED", message)
}

// loginHint explains why a login failed. Clients that are not logged in send no credentials, or an empty user (podman,
// skopeo). Clients with a token send it as the password, with the user "" or "<token>".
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
