package pushredirect

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/netip"
	"slices"
)

// ListenerIP is the loopback address of the push listener. The client trusts the listener's certificate for the
// registry too, so that certificate names only this address, which no registry uses.
const ListenerIP = "127.47.47.1"

// ListenerAddr returns the IP:PORT of the push listener with the given PEM certificate. It is the common name, so that
// one file holds all that a client needs.
func ListenerAddr(certificate []byte) (string, error) {
	block, _ := pem.Decode(certificate)
	if block == nil {
		return "", errors.New("no PEM certificate")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", err
	}
	// The node may be another user's. Its certificate must not vouch for a registry, itself or by signing another one.
	isForOthers := cert.IsCA || len(cert.DNSNames) > 0 ||
		slices.ContainsFunc(cert.IPAddresses, func(ip net.IP) bool { return ip.String() != ListenerIP })
	if !IsListener(cert.Subject.CommonName) || isForOthers || cert.Version < 3 {
		return "", errors.New("not the certificate of a push listener")
	}
	return cert.Subject.CommonName, nil
}

// IsListener reports whether addr is the IP:PORT of a push listener.
func IsListener(addr string) bool {
	a, err := netip.ParseAddrPort(addr)
	return err == nil && a.Addr().String() == ListenerIP
}
