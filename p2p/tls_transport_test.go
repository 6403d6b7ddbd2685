package p2p

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// The certificate is valid regardless of either side's clock.
func TestCertificateHoldsWhateverTheClockSays(t *testing.T) {
	t.Parallel()
	holds := func(name string, cert *x509.Certificate) {
		t.Helper()
		for _, at := range []time.Time{time.Unix(1, 0), time.Now().Add(-9 * time.Hour), time.Now().AddDate(200, 0, 0)} {
			if at.Before(cert.NotBefore) || at.After(cert.NotAfter) {
				t.Errorf("%s: the certificate does not hold on %v", name, at)
			}
		}
	}
	from, to, _ := tlsPair(t)
	for name, c := range map[string]any{"who dials": to, "who is dialled": from} {
		holds(name, c.(*batchingConn).SecureConn.(*tlsConn).ConnectionState().PeerCertificates[0])
	}

	key, _, err := crypto.GenerateEd25519Key(nil)
	if err != nil {
		t.Fatal(err)
	}
	always, err := certTemplate() // as QUIC has it
	if err != nil {
		t.Fatal(err)
	}
	identity, err := libp2ptls.NewIdentity(key, always)
	if err != nil {
		t.Fatal(err)
	}
	cfg, _ := identity.ConfigForPeer("")
	cert, err := x509.ParseCertificate(cfg.Certificates[0].Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	holds("QUIC", cert)
	if _, err := libp2ptls.PubKeyFromCertChain([]*x509.Certificate{cert}); err != nil {
		t.Errorf("others do not take the certificate: %v", err)
	}
}
