package forward

import (
	"crypto/rand"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
)

// A sender writes messages in each format, tries again, and leaves out what is refused.
func TestSender(t *testing.T) {
	t.Parallel()
	for format, want := range map[string][]string{
		Text:        {"text/plain; charset=utf-8 revoked: alice/app:1.0\n"},
		OTLP:        {"application/json", `"name":"dockchain.news"`, `"severityText":"WARN","body":{"stringValue":"revoked: alice/app:1.0"}`, `"eventName":"dockchain.news.revoked"`},
		CloudEvents: {"application/cloudevents+json", `"id":"17","source":"public/l/a/news","type":"com.github.dockchains.news.revoked","subject":"alice/app:1.0"`, `"data":{"why":"a hole"}`},
	} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			var said []string
			answers := []int{http.StatusServiceUnavailable, http.StatusOK, http.StatusBadRequest}
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				b, _ := io.ReadAll(r.Body)
				if strings.Contains(r.Header.Get("Content-Type"), "batch") {
					w.WriteHeader(http.StatusUnsupportedMediaType)
					return
				}
				said = append(said, r.Header.Get("Content-Type")+" "+string(b))
				w.WriteHeader(answers[len(said)-1])
			}))
			defer srv.Close()
			key, err := ledger.GenerateKey(rand.Reader)
			if err != nil {
				t.Fatal(err)
			}
			s, err := NewSender(Config{
				Source: "public/l/a", Signer: func() (ledger.Key, error) { return key, nil }, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
			}, "news", Endpoint{Name: "x", URL: srv.URL, Format: format, Backoff: time.Millisecond})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			m := Message{ID: "17", Kind: "news.revoked", Subject: "alice/app:1.0", Time: time.Unix(1, 0), Data: map[string]string{"why": "a hole"}, Line: "revoked: alice/app:1.0", Warning: true}
			for range 2 { // the second one is refused
				if err := s.Send(t.Context(), m); err != nil {
					t.Fatal(err)
				}
			}
			if d := cmp.Diff(len(answers), len(said)); d != "" {
				t.Fatalf("requests, -want +got\n%s", d)
			}
			for _, part := range want {
				if !strings.Contains(said[1], part) {
					t.Errorf("%s lacks %s", said[1], part)
				}
			}
		})
	}
	if err := Validate([]Endpoint{{Name: "x", URL: "http://h", Format: Text}}); err == nil {
		t.Error("the journal is sent as text")
	}
	if err := ValidateSenders([]Endpoint{{Name: "x", URL: "http://h", Format: Text}}); err != nil {
		t.Error(err)
	}
}
