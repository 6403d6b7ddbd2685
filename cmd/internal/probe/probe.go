// Package probe checks that a node's registry answers, and that it is the expected node.
package probe

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
)

// ReadCA returns the certificates in a PEM file, without any keys or other text. It fails unless there is one and all
// are valid, because containerd pulls nothing while a hosts.toml names a file that it cannot load.
func ReadCA(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the node's certificate: %w", err)
	}
	var ca []byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" || len(block.Headers) > 0 {
			continue
		}
		if _, err := x509.ParseCertificate(block.Bytes); err != nil {
			return nil, fmt.Errorf("reading %s: %w", path, err)
		}
		ca = append(ca, pem.EncodeToMemory(block)...)
	}
	if ca == nil {
		return nil, fmt.Errorf("%s has no PEM certificate", path)
	}
	return ca, nil
}

// Registry sends GET /v2/ to the registry at url over a new connection, as containerd does, and verifies it with the
// PEM certificates in ca. A nil ca accepts any certificate: no data is exchanged, and containerd may trust an
// authority that is unknown here.
func Registry(ctx context.Context, url string, ca []byte) error { return Get(ctx, url+"/v2/", ca) }

// Get is [Registry] for any URL of the node.
func Get(ctx context.Context, url string, ca []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), InsecureSkipVerify: ca == nil}
	config.RootCAs.AppendCertsFromPEM(ca)
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}
	defer transport.CloseIdleConnections() // also ends a handshake that hangs, which outlives ctx
	res, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusUnauthorized {
		return fmt.Errorf("it returns %s", res.Status)
	}
	return nil
}
