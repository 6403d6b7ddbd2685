// Package endpoint connects to a node as a container client would.
//
// An endpoint is a mirror in a client's configuration, with the scheme and TLS settings that the client uses for it.
// Package setup derives endpoints from the clients' files, and package doctor explains why they fail.
package endpoint

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// timeout limits a connection and its request.
const timeout = 5 * time.Second

// ErrFiles means that a CA or client certificate in the client's configuration cannot be loaded.
var ErrFiles = errors.New("loading the client's certificates")

// An Endpoint says how a client connects to a mirror.
type Endpoint struct {
	Addr       string // host[:port]
	TLS        bool
	Fallback   bool // use plain HTTP if the server does not speak TLS
	SkipVerify bool
	CAs        []string    // PEM files that are trusted in addition to the system's CAs
	KeyPairs   [][2]string // files of client certificates and their keys
	Shell      bool        // the client gets this shell's environment, unlike a daemon
}

// Insecure returns an endpoint that accepts any certificate, and plain HTTP.
func Insecure(addr string) Endpoint {
	return Endpoint{Addr: addr, TLS: true, Fallback: true, SkipVerify: true}
}

// URL returns the URL that the client tries first.
func (e Endpoint) URL() string {
	if e.TLS {
		return "https://" + e.Addr
	}
	return "http://" + e.Addr
}

// Ping sends GET /v2/ without a login. The response's body is already closed.
func (e Endpoint) Ping(ctx context.Context) (*http.Response, error) {
	config, err := e.tlsConfig()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFiles, err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, e.URL()+"/v2/", nil)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}
	defer transport.CloseIdleConnections() // also ends a handshake that hangs
	res, err := transport.RoundTrip(req)
	if e.TLS && e.Fallback && errors.As(err, new(tls.RecordHeaderError)) {
		return Endpoint{Addr: e.Addr}.Ping(ctx)
	}
	if err != nil {
		return nil, err
	}
	_ = res.Body.Close()
	return res, nil
}

// Trusts reports whether the client's CAs accept a server's chain, whatever names it is for.
func (e Endpoint) Trusts(chain []*x509.Certificate) bool {
	config, err := e.tlsConfig()
	if err != nil {
		return false
	}
	options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err = chain[0].Verify(options)
	return err == nil
}

// tlsConfig loads the files as strictly as the clients do.
func (e Endpoint) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{InsecureSkipVerify: e.SkipVerify, RootCAs: x509.NewCertPool()}
	if !e.SkipVerify {
		config.RootCAs = e.systemCAs()
	}
	for _, file := range e.CAs {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no PEM certificate", file)
		}
	}
	for _, files := range e.KeyPairs {
		pair, err := tls.LoadX509KeyPair(files[0], cmp.Or(files[1], files[0]))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", files[0], err)
		}
		config.Certificates = append(config.Certificates, pair)
	}
	return config, nil
}

// systemCAs returns the system's CAs. For a daemon it ignores the variables with which this shell replaces them.
func (e Endpoint) systemCAs() *x509.CertPool {
	if e.Shell || os.Getenv("SSL_CERT_FILE")+os.Getenv("SSL_CERT_DIR") == "" {
		if pool, err := x509.SystemCertPool(); err == nil {
			return pool
		}
	}
	pool := x509.NewCertPool()
	for _, pattern := range []string{"/etc/ssl/certs/*", "/etc/pki/tls/certs/*"} {
		files, _ := filepath.Glob(pattern) // the pattern is well-formed
		for _, file := range files {
			text, _ := os.ReadFile(file) // crypto/x509 skips such files too
			pool.AppendCertsFromPEM(text)
		}
	}
	return pool
}

// Certificate returns the unverified certificate of the server at addr, or nil if that does not speak TLS.
func Certificate(ctx context.Context, addr string) (*x509.Certificate, error) {
	res, err := Insecure(addr).Ping(ctx)
	if err != nil || res.TLS == nil {
		return nil, err
	}
	return res.TLS.PeerCertificates[0], nil
}
