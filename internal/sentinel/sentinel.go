// Package sentinel defines errors of packages that have large dependencies, so that others can match them without
// linking Bleve, Badger or libp2p. Each owner exports the same value, and code that imports the owner uses that name.
package sentinel

import "errors"

var (
	// ErrNotIndexed is index.ErrNotFound.
	ErrNotIndexed = errors.New("not in the index")
	// ErrNoRecord is store.ErrNotFound.
	ErrNoRecord = errors.New("not found")
	// ErrBadAlias is store.ErrBadAlias.
	ErrBadAlias = errors.New("invalid alias")
	// ErrGateway means that a node cannot start with its setting publish_pushes.
	ErrGateway = errors.New("publish-pushes")
	// ErrPeerBusy is p2p.ErrBusy.
	ErrPeerBusy = errors.New("peer is busy")
	// ErrMessageTooLarge is p2p.ErrTooLarge.
	ErrMessageTooLarge = errors.New("too large")
)
