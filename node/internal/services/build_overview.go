package services

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/node/internal/overview"
	"github.com/dockchains/dockchain/node/internal/views"
)

func (s *Services) buildOverview(cfg Config, deps Deps) error {
	if deps.Certificates == nil {
		return nil
	}
	s.Overview = overview.NewReader(overview.Deps{
		Machine:      cfg.Site.Machine,
		Transfers:    s.Transfers,
		Site:         s.Site,
		Tags:         s.Tags,
		Cache:        s.Cache,
		Status:       func(ctx context.Context) (views.Status, error) { return deps.Node.Status(ctx, s.StatusReader) },
		Certificates: deps.Certificates,
		PolicyError:  s.Approver.PolicyError,
		IsFull:       deps.Blobs.IsFull,
		Unchecked:    s.Puller.Unchecked,
		IsPinned:     s.PinState.IsPinned,
		GlobalName:   s.globalName,
		Now:          deps.Clock.Now,
	})
	return nil
}

func (s *Services) globalName(name string) string {
	if s.Puller.IsThirdParty(name) {
		return name
	}
	t, err := s.Catalog.ParseTarget(name)
	if err != nil || t.Author == "" {
		return ""
	}
	_, rest, _ := strings.Cut(name, "/")
	return string(t.Author) + "/" + rest
}
