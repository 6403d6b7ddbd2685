// Package gpgtest runs GnuPG in temporary home directories to create keys and signatures for tests.
package gpgtest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// GPG runs the gpg command with a temporary keyring.
type GPG struct {
	t    testing.TB
	Home string   // the temporary keyring directory, for $GNUPGHOME
	when []string // arguments that fake gpg's clock
}

// New returns a GPG with an empty keyring. It is [For] with a *testing.T.
func New(t *testing.T) GPG {
	t.Helper()
	return For(t)
}

// For returns a GPG with an empty keyring. If gpg is missing, it skips the test, or fails it under the build tag e2e.
func For(t testing.TB) GPG {
	t.Helper()
	if testenv.E2E {
		testenv.Program(t, "gpg")
	} else if _, err := exec.LookPath("gpg"); err != nil {
		t.Skip("gpg is not installed")
	}
	home, err := os.MkdirTemp("", "gpg") // short, because Unix socket paths are limited
	if err != nil {
		t.Fatal(err)
	}
	g := GPG{t: t, Home: home}
	t.Cleanup(func() {
		// Stop only this home directory's gpg-agent.
		if out, err := exec.Command("gpgconf", "--homedir", home, "--kill", "all").CombinedOutput(); err != nil {
			t.Errorf("ending the agent: %v: %s", err, out)
		}
		if err := os.RemoveAll(home); err != nil {
			t.Error(err)
		}
	})
	return g
}

// At returns a copy of g whose clock is frozen at time, given in the form 20190101T000000.
func (g GPG) At(time string) GPG {
	g.when = []string{"--faked-system-time", time + "!"}
	return g
}

// Run runs gpg with in as stdin and returns its stdout. It fails the test on error.
func (g GPG) Run(in []byte, args ...string) []byte {
	g.t.Helper()
	cmd := exec.Command("gpg", append(append([]string{
		"--homedir", g.Home, "--batch", "--yes", "--quiet", "--pinentry-mode", "loopback", "--passphrase", "",
	}, g.when...), args...)...)
	cmd.Stdin = bytes.NewReader(in)
	var out, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &stderr
	if err := cmd.Run(); err != nil {
		g.t.Fatalf("gpg %s: %v\n%s", strings.Join(args, " "), err, stderr.Bytes())
	}
	return out.Bytes()
}

// Key generates a primary key. name, algorithm, usage and expires are the arguments of gpg's --quick-generate-key, and
// more holds additional gpg options.
func (g GPG) Key(name, algorithm, usage, expires string, more ...string) (fingerprint string) {
	g.t.Helper()
	g.Run(nil, append(more, "--quick-generate-key", name, algorithm, usage, expires)...)
	return g.Fingerprints(name)[0]
}

var fingerprintLine = regexp.MustCompile(`(?m)^fpr:+([0-9A-F]{40}):`)

// Fingerprints returns the fingerprints of the named primary key and its subkeys.
func (g GPG) Fingerprints(name string) (all []string) {
	g.t.Helper()
	for _, m := range fingerprintLine.FindAllSubmatch(g.Run(nil, "--with-colons", "--list-keys", "="+name), -1) {
		all = append(all, string(m[1]))
	}
	return all
}

// Sign returns a detached signature of data. The by argument names the signing key, as for gpg's --local-user, and
// more holds additional gpg options.
func (g GPG) Sign(data []byte, by string, more ...string) []byte {
	g.t.Helper()
	return g.Run(data, append(append([]string{"--local-user", by}, more...), "--detach-sign")...)
}

// Revoke revokes a key by importing the revocation certificate that gpg generated for it.
func (g GPG) Revoke(fingerprint string) {
	g.t.Helper()
	b, err := os.ReadFile(filepath.Join(g.Home, "openpgp-revocs.d", fingerprint+".rev"))
	if err != nil {
		g.t.Fatal(err)
	}
	g.Run(bytes.Replace(b, []byte(":-----BEGIN"), []byte("-----BEGIN"), 1), "--import")
}
