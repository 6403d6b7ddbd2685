package guests

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// Images is all that the door sees of the node. Names are those that guests use.
type Images interface {
	// List has the newest image of up to n repositories after a name, in the order of their names. Each has all the words
	// in its name or description.
	List(ctx context.Context, words []string, after string, n int) ([]Image, error)
	// Repository finds one, or gives errHidden.
	Repository(ctx context.Context, name string) (Repository, error)
	// Open opens a file of an image that a Repository gave.
	Open(d digest.Digest) (*os.File, error)
	// About has what a page says of an image beside its documents.
	About(img Image) (About, error)
}

// Repository is the images under one name. Those that guests do not see are errHidden, or a *blockedError.
type Repository interface {
	ByTag(ctx context.Context, tag string) (Image, error)
	// ByBlob finds an image that has a file.
	ByBlob(ctx context.Context, d digest.Digest) (Image, error)
	// Tags are up to n after one, in ascending order.
	Tags(ctx context.Context, after string, n int) []string
	// Newest are up to n images with tags, without signatures and the like. If there is none, the error says why.
	Newest(ctx context.Context, n int) ([]Image, error)
}

// Image is one that guests see.
type Image struct {
	Name, Tag string
	Root      image.Descriptor
	About     string          // in a line
	Created   time.Time       // as its author says; of another registry's, when its tag was last seen there
	Author    ledger.AuthorID // "": it is from another registry
	IsOwn     bool
	Magnet    string // without addresses
	Repo      string // in its author's log
	Local     string // the name of its repository on this node
}

// About is more of an image.
type About struct {
	Readme  string
	Signers []Signer // its author first
}

// Signer has signed an image. Names are those that everybody can check: never the owner's own for somebody.
type Signer struct {
	ID, Role string
	Names    []string
}

var errHidden = errors.New("not found")

// blockedError stands for an image that guests would see.
type blockedError struct{ reason string }

func (e *blockedError) Error() string { return "the owner of this node has blocked it: " + e.reason }

// mostSpecificError chooses between the reasons why two images are not given.
func mostSpecificError(a, b error) error {
	if a == nil || errors.Is(a, errHidden) {
		return b
	}
	return a
}
