package httpapi

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestFailedRenewalIsLoggedOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	writeCertificate(t, dir, "hub.example", time.Unix(1, 0))
	var log strings.Builder
	cert, err := NewCertificate(certFile, keyFile, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	for failures := 1; failures <= 2; failures++ {
		if err := os.WriteFile(keyFile, []byte("half"), 0o600); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			if _, err := cert.Current(); err != nil {
				t.Fatal(err)
			}
		}
		writeCertificate(t, dir, "new.example", time.Unix(int64(1+failures), 0))
		if !cert.coversHost("new.example") || strings.Count(log.String(), "level=WARN") != failures {
			t.Errorf("after %d failed renewals and a good one, the log has:\n%s", failures, &log)
		}
	}
}

func TestCertificateWithAuthorityFirst(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certFile := filepath.Join(dir, "cert.pem")
	writeCertificate(t, dir, "authority.example", time.Now())
	authority, authorityErr := os.ReadFile(certFile)
	writeCertificate(t, dir, "hub.example", time.Now())
	leaf, leafErr := os.ReadFile(certFile)
	if err := errors.Join(authorityErr, leafErr, os.WriteFile(certFile, append(authority, leaf...), 0o600)); err != nil {
		t.Fatal(err)
	}
	cert, err := loadCertificate(certFile, filepath.Join(dir, "key.pem"))
	if err != nil || !cert.coversHost("hub.example") {
		t.Errorf("the leaf is not in use: %v", err)
	}
}

func loadCertificate(certFile, keyFile string) (*Certificate, error) {
	return NewCertificate(certFile, keyFile, slog.New(slog.DiscardHandler))
}
