package views

import (
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// Actions of a [RegistryEvent].
const (
	ActionPush   = "push"
	ActionPull   = "pull"
	ActionMount  = "mount"
	ActionDelete = "delete"
)

// RegistryEvent is one thing that a client did at the registry: one manifest or
// blob pushed, pulled, mounted or deleted.
type RegistryEvent struct {
	Action         string
	Repository     string
	Tag            string // the requested or deleted tag; empty for a request by digest
	FromRepository string // the source of a cross-repository blob mount
	MediaType      string
	Digest         digest.Digest // digest of the manifest or blob; empty if a tag was deleted
	Size           int64         // bytes of the manifest or the blob
	// References are the descriptors in a pushed manifest.
	References []image.Descriptor
	// Details of the HTTP request. Method distinguishes a HEAD from a GET.
	Method, UserAgent, Addr, Host, RequestID string
	Actor                                    string // the user name that the client sent; empty if anonymous
	// URL is the registry URL of the manifest or blob, by digest. It is empty for a deletion.
	URL  string
	Time time.Time
}
