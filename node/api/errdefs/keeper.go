package errdefs

import (
	"errors"
)

// Errors of signing with a keeper.
var (
	// ErrKeeperAbsent means that the author's keeper cannot be reached.
	ErrKeeperAbsent = errors.New("the keeper does not answer")
	// ErrKeeperChanged means that another peer ID answers at the keeper's address.
	ErrKeeperChanged = errors.New("the node at the keeper's address has another peer id")
	// ErrOriginalRuns means that a restored keeper has stopped, so that jobs and peers reach only its original.
	ErrOriginalRuns = errors.New("this keeper is a restored copy, and its original still runs")
	// ErrKeeperOld means that the keeper's version is too old for a request. The HTTP API reserves a code for it.
	ErrKeeperOld = errors.New("the keeper's version of dockchain is too old")
	// ErrKeeperFull means that the keeper lacks space for an upload.
	ErrKeeperFull = errors.New("the keeper is full")
	// ErrKeeperRefused means that the keeper has another reason not to store something.
	ErrKeeperRefused = errors.New("the keeper refuses")
	// ErrNotFollowed means that no rule of the keeper covers the author, or the release.
	ErrNotFollowed = errors.New("the keeper does not follow you")
	// ErrOldKey means that the keeper knows of a later change of keys.
	ErrOldKey = errors.New("the author has replaced this key")
	// ErrUnanswered means that a keeper may have an entry that this node lacks.
	ErrUnanswered = errors.New("a keeper may have stored your last entry without confirming it, so signing without it could freeze your log")
)
