package testenv

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

var pageLink = regexp.MustCompile(`(https?://[^/\s]+)/#code=(\w+)`)

// OpenPage follows the link in the output of dockchain web as a browser would: it loads the page, signs in, and reads
// the overview, which it returns.
func OpenPage(t testing.TB, transport *http.Transport, output string) string {
	t.Helper()
	defer transport.CloseIdleConnections()
	link := pageLink.FindStringSubmatch(output)
	if link == nil {
		t.Fatalf("no link in %q", output)
	}
	origin, code := link[1], link[2]
	header := http.Header{}
	send := func(method, path, body string) []byte {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, origin+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header = header.Clone()
		res, err := transport.RoundTrip(req)
		if err != nil {
			t.Fatalf("%s %s: %v", method, req.URL, err)
		}
		defer res.Body.Close()
		answer, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode >= 300 {
			t.Fatalf("%s %s: %s %s (%v)", method, req.URL, res.Status, answer, err)
		}
		return answer
	}

	send(http.MethodGet, "/", "")
	header.Set("Origin", origin)
	header.Set("Content-Type", "application/json")
	answer := send(http.MethodPost, "/api/v1/page/session", fmt.Sprintf(`{"code":%q}`, code))
	var session struct{ Token string }
	if err := json.Unmarshal(answer, &session); err != nil {
		t.Fatal(err)
	}
	header.Set("Authorization", "Bearer "+session.Token)
	return string(send(http.MethodGet, "/api/v1/overview", ""))
}
