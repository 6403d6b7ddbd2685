package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
)

// office is a site of two, one of which is silent.
type office struct{}

var silentOne = []api.SiteMember{{Peer: "12D3KooWA", Name: "ci-3"}}

func (office) SitePulls(_ context.Context, r api.PullsRequest) ([]api.PullRecord, []api.SiteMember, error) {
	return []api.PullRecord{{ID: uint64(r.Limit), Name: "quay.io/org/app:1", Member: "ci-1"}}, silentOne, nil
}

func (office) SiteFigures(_ context.Context, r api.FiguresRequest) ([]api.RegistryFigures, []api.SiteMember, error) {
	return []api.RegistryFigures{{Registry: "quay.io", Day: r.From}}, silentOne, nil
}

func (office) SiteMembers(context.Context) ([]api.MemberStatus, error) {
	return []api.MemberStatus{{Images: 3}, {SiteMember: silentOne[0], Silent: true}}, nil
}

func TestSiteRoutes(t *testing.T) {
	t.Parallel()
	b := &fake{status: func(context.Context) (api.Status, error) { return api.Status{Version: "v1"}, nil }}
	c := api.NewLocalClient(b.mux(func(m *Mux) { m.Savings(&api.Client{}, office{}) }))
	pulls, silent, err := c.SitePulls(t.Context(), api.PullsRequest{Limit: 7})
	if err != nil || len(pulls) != 1 || pulls[0].ID != 7 || pulls[0].Member != "ci-1" || !cmp.Equal(silent, silentOne) {
		t.Errorf("pulls: %+v, %+v, %v", pulls, silent, err)
	}
	figures, silent, err := c.SiteFigures(t.Context(), api.FiguresRequest{From: "2026-12-20"})
	if err != nil || len(figures) != 1 || figures[0].Day != "2026-12-20" || !cmp.Equal(silent, silentOne) {
		t.Errorf("figures: %+v, %+v, %v", figures, silent, err)
	}
	if all, err := c.SiteMembers(t.Context()); err != nil || len(all) != 2 || !all[1].Silent {
		t.Errorf("members: %+v, %v", all, err)
	}
	w := httptest.NewRecorder()
	b.mux().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/api/v1/status?site=maybe", nil))
	if w.Code != http.StatusBadRequest {
		t.Errorf("site=maybe gives the status %d, want 400", w.Code)
	}
}
