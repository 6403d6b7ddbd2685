package exchange

import "github.com/dockchains/dockchain/node/api/errdefs"

// RejectedError holds the details of [ErrRejected].
type RejectedError = errdefs.RejectedError

// Errors that the methods of Exchange return.
var (
	ErrBadRequest      = errdefs.ErrBadRequest
	ErrBehind          = errdefs.ErrBehind
	ErrCopied          = errdefs.ErrCopied
	ErrDiverged        = errdefs.ErrDiverged
	ErrElsewhere       = errdefs.ErrElsewhere
	ErrEngineDenied    = errdefs.ErrEngineDenied
	ErrGarbage         = errdefs.ErrMalformed
	ErrAliasTaken      = errdefs.ErrAliasTaken
	ErrNameTaken       = errdefs.ErrNameTaken
	ErrNeedsOthers     = errdefs.ErrNeedsOthers
	ErrNoAlias         = errdefs.ErrNoAlias
	ErrNoEngine        = errdefs.ErrNoEngine
	ErrNoPolicy        = errdefs.ErrNoPolicy
	ErrNoSpace         = errdefs.ErrNoSpace
	ErrNotFound        = errdefs.ErrNotFound
	ErrNotGiven        = errdefs.ErrNotGiven
	ErrNotOpen         = errdefs.ErrNotOpen
	ErrUndecided       = errdefs.ErrUndecided
	ErrNotLoaded       = errdefs.ErrNotLoaded
	ErrNotYours        = errdefs.ErrNotYours
	ErrSiteSecret      = errdefs.ErrSiteSecret
	ErrOffline         = errdefs.ErrOffline
	ErrOverQuota       = errdefs.ErrOverQuota
	ErrOwnFrozen       = errdefs.ErrOwnFrozen
	ErrPaused          = errdefs.ErrPaused
	ErrDamaged         = errdefs.ErrDamaged
	ErrRejected        = errdefs.ErrRejected
	ErrReplaced        = errdefs.ErrReplaced
	ErrRestored        = errdefs.ErrRestored
	ErrStorageQuota    = errdefs.ErrStorageQuota
	ErrTimeout         = errdefs.ErrTimeout
	ErrUnknownHash     = errdefs.ErrUnknownHash
	ErrUnwitnessed     = errdefs.ErrUnwitnessed
	ErrUpstream        = errdefs.ErrUpstream
	ErrUpstreamDenied  = errdefs.ErrUpstreamDenied
	ErrUpstreamLimited = errdefs.ErrUpstreamLimited
)
