// Package datedtest provides timestamp services for tests: an RFC 3161 authority backed by the openssl command, and an
// OpenTimestamps calendar with a low-difficulty blockchain.
package datedtest

import (
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
)

// Authority is an RFC 3161 timestamp authority for tests.
type Authority struct {
	Dir   string // directory that holds ca.pem, tsa.pem and tsa.key
	Asked atomic.Int64
	mu    sync.Mutex
}

const opensslConfig = `[tsa]
default_tsa = one
[one]
serial = serial
signer_cert = tsa.pem
signer_key = tsa.key
certs = ca.pem
signer_digest = sha256
default_policy = 1.2.3.4
digests = sha256
ess_cert_id_alg = sha256
[signs]
extendedKeyUsage = critical,timeStamping
`

// NewAuthority creates a root CA and a timestamp authority called name in dir, which must be empty.
func NewAuthority(dir, name string) (*Authority, error) {
	a := &Authority{Dir: dir}
	if err := os.WriteFile(filepath.Join(dir, "tsa.cnf"), []byte(opensslConfig), 0o600); err != nil {
		return nil, err
	}
	const key = " -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
	for _, line := range []string{
		"req -x509 -days 3650 -subj /O=Root -keyout ca.key -out ca.pem" + key,
		"req -subj /O=" + name + " -keyout tsa.key -out tsa.csr" + key,
		"x509 -req -days 3650 -in tsa.csr -CA ca.pem -CAkey ca.key -extfile tsa.cnf -extensions signs -out tsa.pem",
	} {
		if _, err := a.OpenSSL(line); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// OpenSSL runs openssl in a.Dir with the space-separated arguments in line, and returns its output.
func (a *Authority) OpenSSL(line string) ([]byte, error) {
	cmd := exec.Command("openssl", strings.Fields(line)...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = a.Dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("openssl %s: %w: %s%s", line, err, out, &stderr)
	}
	return out, nil
}

// Root returns the path of the root certificate.
func (a *Authority) Root() string { return filepath.Join(a.Dir, "ca.pem") }

// Roots returns a pool that contains the root certificate.
func (a *Authority) Roots() *x509.CertPool {
	pool := x509.NewCertPool()
	b, _ := os.ReadFile(a.Root()) // on error, verification fails later
	pool.AppendCertsFromPEM(b)
	return pool
}

// Reply returns the response to a DER-encoded timestamp request.
func (a *Authority) Reply(request []byte) ([]byte, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.Asked.Add(1)
	if err := os.WriteFile(filepath.Join(a.Dir, "query"), request, 0o600); err != nil {
		return nil, err
	}
	return a.OpenSSL("ts -reply -config tsa.cnf -queryfile query")
}

// ServeHTTP implements http.Handler.
func (a *Authority) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	b, err := io.ReadAll(req.Body)
	if err == nil {
		b, err = a.Reply(b)
	}
	if err != nil || req.Header.Get("Content-Type") != "application/timestamp-query" {
		http.Error(w, fmt.Sprint(err), http.StatusBadRequest)
		return
	}
	_, _ = w.Write(b)
}
