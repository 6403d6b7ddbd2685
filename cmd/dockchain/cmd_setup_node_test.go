package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Setup gives clients a dialable address for the node, and a host name from its certificate.
func TestAddressesForSetup(t *testing.T) {
	t.Parallel()
	for addr, want := range map[string]string{"0.0.0.0:5000": "127.0.0.1:5000", "[::]:5001": "127.0.0.1:5001", "192.0.2.7:5000": "192.0.2.7:5000", "hub.example:443": "hub.example:443"} {
		if got := localDialAddress(addr); got != want {
			t.Errorf("%s: %s", addr, got)
		}
	}
	plain, secure := httptest.NewServer(http.NotFoundHandler()), httptest.NewTLSServer(http.NotFoundHandler())
	defer plain.Close()
	defer secure.Close()
	if got := certAddress(t.Context(), plain.Listener.Addr().String()); got != "" {
		t.Errorf("plain HTTP: %s", got)
	}
	if got := certAddress(t.Context(), secure.Listener.Addr().String()); !strings.HasPrefix(got, "example.com:") {
		t.Errorf("TLS: %s", got)
	}
}
