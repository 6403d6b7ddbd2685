package login

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
)

// Lookup returns the credentials that docker login, podman login and similar tools saved for repo at the registry
// host[:port], most specific first. It reads these sources on every call, so that a new login applies at once:
//
//	$REGISTRY_AUTH_FILE                                                       podman login --authfile
//	$DOCKER_AUTH_CONFIG                                                       inline JSON, as CI runners set it
//	$DOCKER_CONFIG/config.json, or ~/.docker/config.json                      docker login, az acr login, aws ecr
//	$XDG_RUNTIME_DIR/containers/auth.json, by default below /run/user/UID     podman login
//	/run/containers/UID/auth.json                                             podman login without a session
//	$XDG_CONFIG_HOME/containers/auth.json, or ~/.config/containers/auth.json
//
// It runs a credential helper again only after one of these has changed, after an [Authorizer] has seen the helper's
// login refused, or after a short time.
//
// The error lists the sources that could not be read. The returned credentials are usable even then.
func (r *Reader) Lookup(host, repo string) ([]Secret, error) {
	var files []authFile
	var errs []error
	if text := os.Getenv("DOCKER_AUTH_CONFIG"); text != "" {
		f, err := decodeFile([]byte(text))
		files = append(files, f)
		errs = append(errs, wrapError("DOCKER_AUTH_CONFIG", err))
	}
	for i, path := range authFilePaths(os.Getenv) {
		f, err := readFile(path)
		if i == 0 {
			files = slices.Insert(files, 0, f)
		} else {
			files = append(files, f)
		}
		errs = append(errs, wrapError(path, err))
	}
	state := r.stateOf(host, versionOf(files))
	got, err := findSecrets(files, host, repo, state.queryHelper)
	for i := range got {
		got[i].state = state
	}
	return got, errors.Join(append(errs, err)...)
}

// versionOf returns a value that changes whenever one of files is saved, even with the same contents.
func versionOf(files []authFile) string {
	sum := sha256.Sum256(fmt.Append(nil, files))
	return string(sum[:])
}

func wrapError(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("reading %s: %w", what, err)
}

// authFilePaths returns the paths of the credential files. The first is $REGISTRY_AUTH_FILE, which may be empty.
func authFilePaths(env func(string) string) []string {
	home, uid := env("HOME"), os.Getuid()
	if me, err := user.Current(); home == "" && err == nil {
		home = me.HomeDir // services may have no HOME
	}
	or := func(dir, otherwise string) string {
		if dir == "" {
			return otherwise
		}
		return dir
	}
	return []string{
		env("REGISTRY_AUTH_FILE"),
		filepath.Join(or(env("DOCKER_CONFIG"), filepath.Join(home, ".docker")), "config.json"),
		filepath.Join(or(env("XDG_RUNTIME_DIR"), fmt.Sprintf("/run/user/%d", uid)), "containers", "auth.json"),
		fmt.Sprintf("/run/containers/%d/auth.json", uid),
		filepath.Join(or(env("XDG_CONFIG_HOME"), filepath.Join(home, ".config")), "containers", "auth.json"),
	}
}

// authFile is a config.json of Docker
// (https://github.com/docker/cli/blob/v28.2.2/cli/config/configfile/file.go), or an
// auth.json (https://github.com/containers/image/blob/main/docs/containers-auth.json.5.md).
type authFile struct {
	Auths       map[string]authEntry `json:"auths"`
	CredHelpers map[string]string    `json:"credHelpers"`
	CredsStore  string               `json:"credsStore"`

	modified int64 // Unix time in nanoseconds
}

type authEntry struct {
	Auth          string `json:"auth"` // user:password in base64
	Username      string `json:"username"`
	Password      string `json:"password"`
	IdentityToken string `json:"identitytoken"`
	RegistryToken string `json:"registrytoken"`
}

const maxFile = 4 << 20

func readFile(path string) (authFile, error) {
	if path == "" {
		return authFile{}, nil
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return authFile{}, nil // missing, or in another user's home
	}
	if err == nil && info.Size() > maxFile {
		err = fmt.Errorf("more than %d bytes", maxFile)
	}
	if err != nil {
		return authFile{}, err
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return authFile{}, err
	}
	f, err := decodeFile(b)
	f.modified = info.ModTime().UnixNano()
	return f, err
}

func decodeFile(b []byte) (authFile, error) {
	var f authFile
	text, err := typed.Decode(b)
	if err != nil || strings.TrimSpace(text) == "" {
		return f, err // podman creates an empty file before the first login
	}
	if err := typed.CheckJSON([]byte(text)); err != nil {
		return f, err
	}
	err = json.Unmarshal([]byte(text), &f)
	return f, err
}

// secret returns the credentials in e. It accepts handwritten entries as well as those from docker login.
func (e authEntry) secret() Secret {
	s := Secret{User: e.Username, Password: e.Password, Identity: e.IdentityToken, Bearer: e.RegistryToken}
	text := strings.TrimRight(strings.TrimSpace(e.Auth), "=")
	b, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		b, err = base64.RawURLEncoding.DecodeString(text)
	}
	if user, password, ok := strings.Cut(string(b), ":"); err == nil && ok {
		s.User, s.Password = user, strings.Trim(password, "\x00")
	}
	return s
}

// authKey is the registry, and optionally the repository prefix, that a saved login applies to.
type authKey struct{ host, repo string }

// parseAuthKey parses a key of a credential file: https://index.docker.io/v1/, HOST, HOST:443, http://HOST/v2/, or
// podman's HOST/ORG and HOST/ORG/APP.
func parseAuthKey(s string) authKey {
	rest := strings.ToLower(strings.TrimSpace(s))
	_, after, isURL := strings.Cut(rest, "://")
	if isURL {
		rest = after
	}
	host, path, _ := strings.Cut(rest, "/")
	path = strings.Trim(path, "/")
	if first, _, _ := strings.Cut(path, "/"); isURL || first == "v1" || first == "v2" {
		path = ""
	}
	return authKey{DockerName(strings.TrimSuffix(host, ":443")), path}
}

// matchLength returns the length of k's repository prefix if k applies to host and repo, and -1 otherwise.
func (k authKey) matchLength(host, repo string) int {
	switch {
	case k.host != parseAuthKey(host).host:
		return -1
	case k.repo == "", k.repo == repo, strings.HasPrefix(repo, k.repo+"/"):
		return len(k.repo)
	}
	return -1
}

// findSecrets returns the credentials for a repository, most specific first, from files and from the credential
// helpers that the files name.
func findSecrets(files []authFile, host, repo string, ask func(helperKey) (Secret, error)) ([]Secret, error) {
	type fit struct {
		Secret
		how int
	}
	var fits []fit
	var errs []error
	note := func(s Secret, how int) {
		if s.isSet() {
			fits = append(fits, fit{s, how})
		}
	}
	asked := map[[2]string]bool{}
	askOnce := func(key helperKey) {
		if key.name == "" || asked[[2]string{key.name, key.server}] {
			return
		}
		asked[[2]string{key.name, key.server}] = true
		s, err := ask(key)
		errs = append(errs, err)
		note(s, 0)
	}
	for _, f := range files {
		server, named := serverName(host), false
		for _, name := range slices.Sorted(maps.Keys(f.CredHelpers)) {
			if parseAuthKey(name).matchLength(host, repo) >= 0 {
				askOnce(helperKey{name: f.CredHelpers[name], server: name, isAssigned: true})
				server = ""
			}
		}
		for _, name := range f.names(host) {
			e, how := f.Auths[name], parseAuthKey(name).matchLength(host, repo)
			if how < 0 {
				continue
			}
			note(e.secret(), how)
			isEmptyHostEntry := how == 0 && !e.secret().isSet()
			if server != "" && !named && isEmptyHostEntry {
				server, named = name, true // spelled as it was passed to docker login
			}
		}
		if server != "" {
			askOnce(helperKey{name: f.CredsStore, server: server})
		}
	}
	slices.SortStableFunc(fits, func(a, b fit) int { return b.how - a.how })
	var out []Secret
	for _, f := range fits {
		if !slices.Contains(out, f.Secret) {
			out = append(out, f.Secret)
		}
	}
	return out, errors.Join(errs...)
}

// names returns the keys of f.Auths, starting with the one that docker login uses for host. It omits the access and
// refresh tokens that a browser login to Docker Hub stores for the Docker CLI itself, which no registry accepts
// (https://github.com/docker/cli/blob/v28.2.2/cli/command/registry/login.go).
func (f authFile) names(host string) []string {
	all := slices.DeleteFunc(slices.Sorted(maps.Keys(f.Auths)), func(name string) bool {
		isDockerHub := parseAuthKey(name) == parseAuthKey("docker.io")
		name = strings.TrimRight(name, "/")
		isCLIToken := strings.HasSuffix(name, "/access-token") || strings.HasSuffix(name, "/refresh-token")
		return isDockerHub && isCLIToken
	})
	usual := serverName(host)
	slices.SortStableFunc(all, func(a, b string) int {
		switch {
		case a == b, a != usual && b != usual:
			return 0
		case a == usual:
			return -1
		}
		return 1
	})
	return all
}

// serverName returns the name that docker login passes to credential helpers for a registry host.
func serverName(host string) string {
	if DockerName(host) == "index.docker.io" {
		return "https://index.docker.io/v1/"
	}
	return host
}
