package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

func TestPublishChecksAudience(t *testing.T) {
	t.Parallel()
	rule := func(_ context.Context, req audiencerule.Offer) (audiencerule.Ruling, error) {
		if len(req.Signs) == 1 && req.Signs[0].Network == "public" {
			return audiencerule.Ruling{}, nil
		}
		return audiencerule.Ruling{Refused: req.Releases[1] == "me/new:1", Reason: "an invitation", Hint: "choose"}, nil
	}
	for _, tt := range []struct {
		alsoAs, network string
		status          int
		warning         string
	}{
		{"me/new:1", "", http.StatusBadRequest, ""},
		{"me/new:1", "Public", http.StatusOK, ""},
		{"me/app:2", "", http.StatusOK, `299 - "an invitation; choose"`},
	} {
		isPublished := false
		backend := &fake{audience: rule}
		backend.publish = func(context.Context, api.PublishRequest, func(api.Progress)) (api.Published, error) {
			isPublished = true
			return api.Published{}, nil
		}
		body := `{"source":"app","as":"me/app:1","also_as":["` + tt.alsoAs + `"]}`
		r := httptest.NewRequest(http.MethodPost, "/api/v1/publish", strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set(api.NetworkHeader, tt.network)
		w := httptest.NewRecorder()
		backend.mux().ServeHTTP(w, r)
		warning := w.Header().Get("Warning")
		if w.Code != tt.status || warning != tt.warning || isPublished != (tt.status == http.StatusOK) {
			t.Errorf("%s in %q: status %d, warning %q, published %t; want %d, %q",
				tt.alsoAs, tt.network, w.Code, warning, isPublished, tt.status, tt.warning)
		}
	}
}
