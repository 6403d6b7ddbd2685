package services

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/overview"
	"github.com/dockchains/dockchain/node/traffic/access"
)

func (s *Services) buildOverview(cfg Config, deps Deps) error {
	if deps.Certificates == nil {
		return nil
	}
	s.Overview = overview.NewReader(overview.Deps{
		Machine:        cfg.Site.Machine,
		Roles:          s.Roles,
		Transfers:      s.Transfers,
		Site:           s.Site,
		Tags:           s.Tags,
		Forecaster:     tags.NewForecaster(s.Tags, s.Puller, s.Cache, cfg.ClientRole),
		Net:            deps.Net,
		Records:        deps.Store.Upstream(),
		Released:       s.releasedDigest,
		IsRevoked:      s.isRevoked,
		CheckRules:     s.checkStoredSignatures,
		Cache:          s.Cache,
		Status:         func(ctx context.Context) (api.Status, error) { return deps.Node.Status(ctx, s.StatusReader) },
		Certificates:   deps.Certificates,
		PolicyError:    s.Approver.PolicyError,
		IsFull:         s.Collector.IsFull,
		Unchecked:      s.Puller.Unchecked,
		IsPrivate:      s.Puller.IsPrivate,
		ServesMachines: cfg.ServesMachines,
		IsPinned:       s.PinState.IsPinned,
		Names:          s.namesInUse,
		IsThisMachine:  s.RegistryClient.IsThisMachine,
		GlobalName:     s.globalName,
		Now:            deps.Clock.Now,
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

func (s *Services) releasedDigest(ctx context.Context, name string) digest.Digest {
	t, err := s.Catalog.ParseTarget(name)
	if err != nil || t.Ref.Digest != "" {
		return t.Ref.Digest
	}
	rec, _ := s.Catalog.Resolve(ctx, t.Author, t.Ref.Repo, cmp.Or(t.Ref.Tag, image.DefaultTag)) // zero if there is none
	return rec.Digest
}

func (s *Services) isRevoked(ctx context.Context, name string) bool {
	t, err := s.Catalog.ParseTarget(name)
	if err != nil {
		return false
	}
	if t.Ref.Digest != "" {
		return errors.Is(s.Validator.CheckNotRevoked(t.Author, t.Ref.Digest), ledger.ErrRevoked)
	}
	rec, _ := s.Catalog.Resolve(ctx, t.Author, t.Ref.Repo, cmp.Or(t.Ref.Tag, image.DefaultTag)) // zero if there is none
	return rec.Revoked != ""
}

func (s *Services) checkStoredSignatures(ctx context.Context, name string, d digest.Digest) (hasRule, isUnsigned bool) {
	if _, hasRule = s.Approver.CheckPull(access.As(access.Local), name); !hasRule {
		return false, false
	}
	refusal, err := s.Approver.UnmetRules(ctx, name, d)
	return true, refusal != "" || err != nil
}
