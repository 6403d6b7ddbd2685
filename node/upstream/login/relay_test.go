package login

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestOnlyTheRegistrySeesClients(t *testing.T) {
	t.Parallel()
	client := NewClient("registry.example/app", "Basic secret")
	for url, want := range map[string]bool{
		"https://registry.example/v2/":      true,
		"http://registry.example/v2/":       false,
		"https://registry.example:8443/v2/": false,
		"https://storage.registry.example/": false,
	} {
		k, sent := New(Config{Registry: "registry.example"}), false
		_, err := k.DoAs(client, httptest.NewRequest(http.MethodGet, url, nil), "scope",
			func(req *http.Request) (*http.Response, error) {
				sent = req.Header.Get("Authorization") != ""
				return &http.Response{Header: http.Header{"Www-Authenticate": {"Basic"}}}, nil
			})
		if relayed := k.Challenge("scope") != ""; err != nil || sent != want || relayed != want {
			t.Errorf("%s: credentials sent: %t, challenge relayed: %t, error: %v", url, sent, relayed, err)
		}
	}
	if text := fmt.Sprintf("%#v %v", client, Identity{Client: client}); strings.Contains(text, "secret") {
		t.Errorf("printing reveals the credentials: %s", text)
	}
}

func TestFormatChallenge(t *testing.T) {
	t.Parallel()
	for offered, want := range map[string]string{
		`Basic realm="https://ecr.example/",service="ecr"`:        `Basic realm="https://ecr.example/"`,
		`Basic realm="b", Bearer scope="a:b,c",realm=r,error="x"`: `Bearer realm="r",scope="a:b,c"`,
		`Bearer realm="r",service="a\"b"`:                         `Bearer realm="r",service="a\"b"`,
		`Negotiate`:                                               "",
	} {
		if got := formatChallenge(parseChallenges([]string{offered})); got != want {
			t.Errorf("%s: got %s, want %s", offered, got, want)
		}
	}
}

func FuzzTokenExpiry(f *testing.F) {
	f.Add("Bearer e30.eyJleHAiOjF9.x")
	f.Add("bearer opaque")
	f.Fuzz(func(t *testing.T, header string) {
		if got := NewClient("registry.example/app", header).TokenExpiry(time.Unix(0, 0)); got.Unix() <= 0 {
			t.Errorf("expiry %v", got)
		}
	})
}
