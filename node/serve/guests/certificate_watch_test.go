package guests

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestExpiredCertificateIsLoggedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		leaf := &x509.Certificate{DNSNames: []string{host}, NotAfter: time.Now().Add(time.Minute)}
		var log strings.Builder
		d := &Server{
			settings: settings{host: host},
			now:      time.Now,
			log:      slog.New(slog.NewTextHandler(&log, nil)),
			tls:      fileCerts(func() (*tls.Certificate, error) { return &tls.Certificate{Leaf: leaf}, nil }),
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		d.watchCertificate(ctx)
		if strings.Count(log.String(), "expired") != 1 {
			t.Errorf("the log has:\n%s", &log)
		}
	})
}
