package api

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// office is a site of two, one of which is silent.
type office struct{}

var silentOne = []SiteMember{{Peer: "12D3KooWA", Name: "ci-3"}}

func (office) SitePulls(_ context.Context, r PullsRequest) ([]PullRecord, []SiteMember, error) {
	return []PullRecord{{ID: uint64(r.Limit), Name: "quay.io/org/app:1", Member: "ci-1"}}, silentOne, nil
}

func (office) SiteFigures(_ context.Context, r FiguresRequest) ([]RegistryFigures, []SiteMember, error) {
	return []RegistryFigures{{Registry: "quay.io", Day: r.From}}, silentOne, nil
}

func (office) SiteMembers(context.Context) ([]MemberStatus, error) {
	return []MemberStatus{{Images: 3}, {Member: silentOne[0], Silent: true}}, nil
}

func TestSiteRoutes(t *testing.T) {
	t.Parallel()
	b := &fake{status: func(context.Context) (Status, error) { return Status{Version: "v1"}, nil }}
	c := NewLocalClient(Handler(b.backend(), Options{Site: office{}, Savings: &Client{}}))
	pulls, silent, err := c.SitePulls(t.Context(), PullsRequest{Limit: 7})
	if err != nil || len(pulls) != 1 || pulls[0].ID != 7 || pulls[0].Member != "ci-1" || !cmp.Equal(silent, silentOne) {
		t.Errorf("pulls: %+v, %+v, %v", pulls, silent, err)
	}
	figures, silent, err := c.SiteFigures(t.Context(), FiguresRequest{From: "2026-12-20"})
	if err != nil || len(figures) != 1 || figures[0].Day != "2026-12-20" || !cmp.Equal(silent, silentOne) {
		t.Errorf("figures: %+v, %+v, %v", figures, silent, err)
	}
	if all, err := c.SiteMembers(t.Context()); err != nil || len(all) != 2 || !all[1].Silent {
		t.Errorf("members: %+v, %v", all, err)
	}
	var s Status
	if err := c.call(t.Context(), http.MethodGet, "status?site=maybe", nil, &s); !errors.Is(err, ErrBadRequest) {
		t.Errorf("site=maybe: %v", err)
	}
	if _, err := NewLocalClient(Handler(b.backend(), Options{})).SiteMembers(t.Context()); !errors.Is(err, ErrBadRequest) {
		t.Errorf("without a node: %v", err)
	}
}
