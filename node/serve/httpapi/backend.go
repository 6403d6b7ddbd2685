package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Backend has the services behind the API's main routes. [Options] has the others. Progress functions may be called
// from several goroutines and must not block.
type Backend struct {
	Node      nodeService
	Images    imageService
	Verifier  verifier
	Pinner    pinner
	Collector collector
	Catalog   catalog
	People    aliasService
	Peers     peerService
	Transfers pullList
	Logs      logService
	Keys      keyService
	Signer    signer
	Witnesses witnessService
}

// nodeService has the operations that need several services.
type nodeService interface {
	Status(context.Context) (api.Status, error)
	ListPeers(context.Context) ([]api.PeerStatus, error)
	Fetch(context.Context, api.FetchRequest, func(api.Progress)) (api.Fetched, error)
	Endorse(context.Context, api.EndorseRequest) (api.Said, error)
	Attest(context.Context, api.AttestRequest) (api.Said, error)
}

type imageService interface {
	Publish(context.Context, api.PublishRequest, func(api.Progress)) (api.Published, error)
	SearchPage(context.Context, api.SearchRequest) (api.SearchPage, error)
	Show(ctx context.Context, target string) (api.Shown, error)
	Pin(context.Context, api.PinRequest, func(api.Progress)) (api.Pin, error)
}

type verifier interface {
	VerifyImage(context.Context, api.VerifyRequest, func(api.Progress)) (api.Verified, error)
	VerifyAll(context.Context, func(api.Progress)) (api.CheckedAll, error)
}

type pinner interface {
	Unpin(ctx context.Context, target string) error
	Pins(context.Context) (api.Pins, error)
}

type collector interface {
	Collect(context.Context, api.CollectRequest, func(api.Progress)) (api.Collected, error)
}

type catalog interface {
	Aliases(context.Context) ([]api.Alias, error)
	RebuildIndex(context.Context, func(api.Progress)) (int, error)
}

type aliasService interface {
	SetAlias(context.Context, api.Alias) error
	RemoveAlias(ctx context.Context, name string) error
}

type peerService interface {
	Connect(ctx context.Context, multiaddr string) error
	Clock(context.Context) (api.ClockStatus, error)
}

type pullList interface {
	Pulls(context.Context, api.PullsRequest) ([]api.PullRecord, error)
}

type logService interface {
	Log(context.Context, api.LogRequest) (api.Log, error)
	LogEntry(ctx context.Context, author string, index uint64) (api.LogEntry, error)
	ProveRelease(ctx context.Context, target string) (api.LedgerProof, error)
	ProveSignatures(ctx context.Context, target string) (api.LedgerProof, error)
	ExportLog(ctx context.Context, author, dir string) (api.ExportedLog, error)
}

type keyService interface {
	RotateKeys(context.Context) (api.AuthorStatus, error)
	RecoverKeys(context.Context, api.RecoverRequest) (api.Recovered, error)
}

type signer interface {
	Author(ctx context.Context, name string) (api.AuthorStatus, error)
	RetireAuthor(context.Context) (api.AuthorStatus, error)
	Revoke(context.Context, api.RevokeRequest) (api.Revoked, error)
	ProposeKeys(context.Context, api.KeyChange) (api.Said, error)
	Vouch(context.Context, api.VouchRequest) (api.Said, error)
	Transfer(context.Context, api.TransferRequest) (api.Said, error)
	AcceptRepository(context.Context, api.AcceptRequest) (api.Said, error)
}

type witnessService interface {
	WitnessStatus(context.Context, api.CosignedRequest) (api.WitnessStatus, error)
	Observe(ctx context.Context, target string) (api.Sighted, error)
	ExplainPolicy(context.Context, api.PolicyRequest) (api.PolicyStatus, error)
}
