package notify

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

func TestEventGridSubscribes(t *testing.T) {
	t.Parallel()
	h := open(t, &kv.Mem{}, Config{}).Handler("secret")
	ask := func(method, token, body string, header ...string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(method, "/events", strings.NewReader(body))
		if token != "" {
			r.Header.Set("Authorization", "Bearer "+token)
		}
		for i := 0; i < len(header); i += 2 {
			r.Header.Set(header[i], header[i+1])
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w
	}
	const event = `[{"id":"2d1781af","topic":"/subscriptions/x","subject":"","data":{"validationCode":"512d38b6","validationUrl":"https://rp.example/"},` +
		`"eventType":"Microsoft.EventGrid.SubscriptionValidationEvent","eventTime":"2026-01-25T22:12:19.4556811Z","metadataVersion":"1","dataVersion":"1"}]`
	if w := ask(http.MethodPost, "secret", event, "aeg-event-type", "SubscriptionValidation"); w.Code != http.StatusOK || strings.TrimSpace(w.Body.String()) != `{"validationResponse":"512d38b6"}` {
		t.Errorf("its own schema: %d %s", w.Code, w.Body)
	}
	if w := ask(http.MethodPost, "", event); w.Code != http.StatusUnauthorized {
		t.Errorf("without the token: %d", w.Code)
	}
	if w := ask(http.MethodPost, "secret", strings.Replace(event, "Microsoft.EventGrid.SubscriptionValidationEvent", "Other", 1)); w.Code != http.StatusUnprocessableEntity {
		t.Errorf("another event with a code: %d %s", w.Code, w.Body)
	}
	w := ask(http.MethodOptions, "", "", "WebHook-Request-Origin", "eventgrid.azure.net")
	if w.Code != http.StatusOK || w.Header().Get("WebHook-Allowed-Origin") != "eventgrid.azure.net" || w.Header().Get("Allow") != http.MethodPost {
		t.Errorf("CloudEvents: %d %v", w.Code, w.Header())
	}
	if w := ask(http.MethodOptions, "", ""); w.Header().Get("WebHook-Allowed-Origin") != "" {
		t.Errorf("nobody who asks: %v", w.Header())
	}
}
