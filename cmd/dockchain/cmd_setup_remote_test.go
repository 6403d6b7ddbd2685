package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRemoteAddress(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"10.0.3.7": "10.0.3.7 5000", "cache.lan:5001": "cache.lan 5001", "http://10.0.3.7:5000/": "10.0.3.7 5000", "fd00::7": "fd00::7 5000", "[fd00::7]:5001": "fd00::7 5001",
		"": "", "a:b:c": "", "10.0.3.7/24": "", ":5000": "", "a b": "",
	} {
		host, port, err := parseRemoteAddress(text)
		if got := strings.TrimSpace(host + " " + port); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

// Setup accepts a remote node only if it serves this machine.
func TestProbeRemote(t *testing.T) {
	t.Parallel()
	says := func(status int, server string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Server", server)
			w.WriteHeader(status)
		})
	}
	for want, h := range map[string]http.Handler{
		"": says(200, "dockchain"), "does not serve this machine": says(403, ""), "another program": says(200, "nginx"), "another program answers there (401": says(401, ""),
	} {
		server := httptest.NewServer(h)
		defer server.Close()
		err := probeRemote(t.Context(), server.Listener.Addr().String())
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	secure := httptest.NewTLSServer(says(200, "dockchain"))
	addr := secure.Listener.Addr().String()
	if err := probeRemote(t.Context(), addr); err == nil || !strings.Contains(err.Error(), "uses TLS") {
		t.Errorf("TLS: %v", err)
	}
	secure.Close()
	if err := probeRemote(t.Context(), addr); err == nil || !strings.Contains(err.Error(), "the setting serve") {
		t.Errorf("nobody: %v", err)
	}
}
