package network

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/overview"
	"github.com/dockchains/dockchain/node/traffic/access"
)

func (n *Network) buildOverview() error {
	if !n.online {
		return nil
	}
	n.Overview = overview.NewReader(overview.Deps{
		Machine:        n.siteConfig().Machine,
		Roles:          n.Roles,
		Transfers:      n.Transfers,
		Site:           n.Site,
		Tags:           n.Tags,
		Forecaster:     tags.NewForecaster(n.Tags, n.Puller, n.Cache, n.cfg.ClientRole()),
		Net:            n.remote.Net,
		Records:        n.Store.Upstream(),
		Version:        n.dataVersion,
		Released:       n.releasedDigest,
		PinnedInOutage: n.Fetcher.PinnedInOutage,
		IsRevoked:      n.isRevoked,
		IsUnmet:        n.NameResolver.IsUnmet,
		CheckRules:     n.checkStoredSignatures,
		Cache:          n.Cache,
		Status:         n.Status,
		Certificates:   n.process.Certificates,
		PolicyError:    n.Approver.PolicyError,
		IsFull:         n.Collector.IsFull,
		Unchecked:      n.Puller.Unchecked,
		IsPrivate:      n.Puller.IsPrivate,
		ServesMachines: len(n.cfg.Serve) > 0,
		IsPinned:       n.PinState.IsPinned,
		Names:          n.namesInUse,
		IsThisMachine:  n.RegistryClient.IsThisMachine,
		GlobalName:     n.globalName,
		Now:            n.Clock.Now,
	})
	return nil
}

// dataVersion changes with the records, the logs, the stored images, containerd's files and the trust file.
func (n *Network) dataVersion() memo.Version {
	return memo.Join(n.Store.Version(), n.Layers.Version(), n.Inventory.Version(), n.Approver.PolicyVersion())
}

func (n *Network) globalName(name string) string {
	if n.Puller.IsThirdParty(name) {
		return name
	}
	t, err := n.Catalog.ParseTarget(name)
	if err != nil || t.Author == "" {
		return ""
	}
	_, rest, _ := strings.Cut(name, "/")
	return string(t.Author) + "/" + rest
}

func (n *Network) releasedDigest(ctx context.Context, name string) digest.Digest {
	t, err := n.Catalog.ParseTarget(name)
	if err != nil || t.Ref.Digest != "" {
		return t.Ref.Digest
	}
	rec, _ := n.Catalog.Resolve(ctx, t.Author, t.Ref.Repo, cmp.Or(t.Ref.Tag, image.DefaultTag)) // zero if there is none
	return rec.Digest
}

func (n *Network) isRevoked(ctx context.Context, name string, d digest.Digest) bool {
	if n.Puller.IsThirdParty(name) {
		return errors.Is(n.Approver.CheckOwner(ctx, name, d, ""), api.ErrRejected)
	}
	t, err := n.Catalog.ParseTarget(name)
	if err != nil {
		return false
	}
	if t.Ref.Digest != "" {
		return errors.Is(n.Validator.CheckNotRevoked(t.Author, t.Ref.Digest), ledger.ErrRevoked)
	}
	rec, _ := n.Catalog.Resolve(ctx, t.Author, t.Ref.Repo, cmp.Or(t.Ref.Tag, image.DefaultTag)) // zero if there is none
	return rec.Revoked != ""
}

func (n *Network) checkStoredSignatures(ctx context.Context, name string, d digest.Digest) (hasRule, isUnsigned bool) {
	if _, hasRule = n.Approver.CheckPull(access.As(access.Local), name); !hasRule {
		return false, false
	}
	refusal, err := n.Approver.UnmetRules(ctx, name, d)
	return true, refusal != "" || err != nil
}
