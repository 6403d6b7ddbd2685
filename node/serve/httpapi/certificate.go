package httpapi

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/keypair"
)

// ErrBadCertificate means that a certificate and its key cannot be used.
var ErrBadCertificate = errors.New("the certificate cannot be used")

// Certificate is a certificate with its key in two PEM files, which are read again
// when they change: renewing needs no restart.
type Certificate struct {
	certFile, keyFile string
	log               *slog.Logger

	mu       sync.Mutex
	cert     *tls.Certificate
	modTimes [2]time.Time // modification times of the files when cert was loaded
	failure  string       // why the last reload failed; each reason is logged once
}

// NewCertificate loads a certificate chain, in any order, and its key from PEM files. It logs renewals and their
// failures to log.
func NewCertificate(certFile, keyFile string, log *slog.Logger) (*Certificate, error) {
	c := &Certificate{certFile: certFile, keyFile: keyFile, log: log}
	_, err := c.Current()
	return c, err
}

// Current returns the certificate, reloading it if the files changed. If they cannot be loaded, such as halfway
// through a renewal, it returns the previous certificate.
func (c *Certificate) Current() (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch err := c.reload(); {
	case err == nil:
		c.failure = ""
	case c.cert == nil:
		return nil, fmt.Errorf("%w: %w", ErrBadCertificate, err)
	case err.Error() != c.failure:
		c.failure = err.Error()
		c.log.Warn("cannot load the renewed certificate; the previous one stays in use", "file", c.certFile, "err", err)
	}
	return c.cert, nil
}

// reload loads the certificate and key files if they changed since they were last loaded. The caller holds mu.
func (c *Certificate) reload() error {
	changed, err := modTimes(c.certFile, c.keyFile)
	if err != nil || (c.cert != nil && changed == c.modTimes) {
		return err
	}
	cert, err := keypair.Load(c.certFile, c.keyFile)
	if err != nil {
		return err
	}
	if c.cert != nil {
		c.log.Info("loaded the renewed certificate", "file", c.certFile)
	}
	c.cert, c.modTimes = &cert, changed
	return nil
}

func (c *Certificate) coversHost(host string) bool {
	cert, err := c.Current()
	return err == nil && cert.Leaf != nil && cert.Leaf.VerifyHostname(host) == nil
}

func modTimes(files ...string) (out [2]time.Time, err error) {
	for i, f := range files {
		info, err := os.Stat(f)
		if err != nil {
			return out, err
		}
		out[i] = info.ModTime()
	}
	return out, nil
}
