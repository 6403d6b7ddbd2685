package api

import "context"

// Backend has the services behind the API's main routes. [Options] has the others. Progress functions may be called from
// several goroutines and must not block.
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
	Status(context.Context) (Status, error)
	ListPeers(context.Context) ([]PeerStatus, error)
	Fetch(context.Context, FetchRequest, func(Progress)) (Fetched, error)
	Endorse(context.Context, EndorseRequest) (Said, error)
	Attest(context.Context, AttestRequest) (Said, error)
}

type imageService interface {
	Publish(context.Context, PublishRequest, func(Progress)) (Published, error)
	SearchPage(context.Context, SearchRequest) (SearchPage, error)
	Show(ctx context.Context, target string) (Shown, error)
	Pin(context.Context, PinRequest, func(Progress)) (Pin, error)
}

type verifier interface {
	VerifyImage(context.Context, VerifyRequest, func(Progress)) (Verified, error)
	VerifyAll(context.Context, func(Progress)) (CheckedAll, error)
}

type pinner interface {
	Unpin(ctx context.Context, target string) error
	Pins(context.Context) (Pins, error)
}

type collector interface {
	Collect(context.Context, CollectRequest, func(Progress)) (Collected, error)
}

type catalog interface {
	Aliases(context.Context) ([]Alias, error)
	RebuildIndex(context.Context, func(Progress)) (int, error)
}

type aliasService interface {
	SetAlias(context.Context, Alias) error
	RemoveAlias(ctx context.Context, name string) error
}

type peerService interface {
	Connect(ctx context.Context, multiaddr string) error
	Clock(context.Context) (ClockStatus, error)
}

type pullList interface {
	Pulls(context.Context, PullsRequest) ([]PullRecord, error)
}

type logService interface {
	Log(context.Context, LogRequest) (Log, error)
	LogEntry(ctx context.Context, author string, index uint64) (LogEntry, error)
	ProveRelease(ctx context.Context, target string) (LedgerProof, error)
	ProveSignatures(ctx context.Context, target string) (LedgerProof, error)
	ExportLog(ctx context.Context, author, dir string) (ExportedLog, error)
}

type keyService interface {
	RotateKeys(context.Context) (AuthorStatus, error)
	RecoverKeys(context.Context, RecoverRequest) (Recovered, error)
}

type signer interface {
	Author(ctx context.Context, name string) (AuthorStatus, error)
	RetireAuthor(context.Context) (AuthorStatus, error)
	Revoke(context.Context, RevokeRequest) (Revoked, error)
	ProposeKeys(context.Context, KeyChange) (Said, error)
	Vouch(context.Context, VouchRequest) (Said, error)
	Transfer(context.Context, TransferRequest) (Said, error)
	AcceptRepository(context.Context, AcceptRequest) (Said, error)
}

type witnessService interface {
	WitnessStatus(context.Context, CosignedRequest) (WitnessStatus, error)
	Observe(ctx context.Context, target string) (Sighted, error)
	ExplainPolicy(context.Context, PolicyRequest) (PolicyStatus, error)
}
