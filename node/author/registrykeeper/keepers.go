package registrykeeper

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// PeersFirst is how long peers may be silent before a keeper is asked for the same content.
	PeersFirst  = time.Second
	maxContacts = 4096
	// saveInterval is how far the saved time of a contact may lag while the log stays the same.
	saveInterval = 30 * time.Minute
)

var errNoKeeper = errors.New("no registry is known to keep the author's releases")

// Names knows which namespaces authors have named as their keepers. claims.Resolver implements it.
type Names interface {
	// KeeperOf returns the namespace that author's log names and claims, or "", and whether that claim is verified.
	KeeperOf(author ledger.AuthorID) (namespace string, isVerified bool)
	// CheckKeeper verifies that claim, unless it was just denied. It returns the error of a failed request.
	CheckKeeper(ctx context.Context, author ledger.AuthorID) error
	// KeptLog and SetKeptLog keep the last contact with the verified keeper namespace across restarts.
	KeptLog(namespace string) Contact
	SetKeptLog(namespace string, c Contact)
	// WithKeepers returns the authors whose logs name a keeper.
	WithKeepers() []ledger.AuthorID
}

// Deps are the dependencies of [Keepers].
type Deps struct {
	Client Client
	Names  Names
	// IsConfined reports whether only an author's host may learn that this node asks about her.
	IsConfined func(ledger.AuthorID) bool
	HasPeers   func() bool
}

// Keepers reaches the registries that keep other authors' releases. A nil Keepers knows none.
type Keepers struct {
	Client
	deps     Deps
	contacts *lru.LRU[contactKey, Contact]
}

// A Contact is the last answer about an author's log that this node has taken in.
type Contact struct {
	Digest digest.Digest `json:"digest,omitempty"` // of the manifest
	Size   uint64        `json:"size,omitempty"`
	At     time.Time     `json:"at,omitzero"` // when the request began
	// IsOutdated means that the registry has since shown another manifest, whose log the node has not taken in.
	IsOutdated bool `json:"outdated,omitempty"`
}

type contactKey struct {
	author    ledger.AuthorID
	namespace string
}

// New returns a Keepers.
func New(deps Deps) *Keepers {
	return &Keepers{Client: deps.Client, deps: deps, contacts: lru.New[contactKey, Contact](maxContacts)}
}

// Named returns the namespace that author's log names, or "". Its claim may be unverified.
func (k *Keepers) Named(author ledger.AuthorID) string {
	if k == nil {
		return ""
	}
	namespace, _ := k.deps.Names.KeeperOf(author)
	if namespace == "" || k.deps.IsConfined(author) {
		return ""
	}
	return namespace
}

// Authors returns the authors whose logs name a keeper.
func (k *Keepers) Authors() []ledger.AuthorID {
	if k == nil {
		return nil
	}
	return k.deps.Names.WithKeepers()
}

// Verified is [Keepers.Named] for a namespace whose claim holds. It checks the claim if necessary.
func (k *Keepers) Verified(ctx context.Context, author ledger.AuthorID) (namespace string, _ error) {
	if k.Named(author) == "" {
		return "", errNoKeeper
	}
	err := k.deps.Names.CheckKeeper(ctx, author)
	namespace, isVerified := k.deps.Names.KeeperOf(author)
	if !isVerified {
		return "", cmp.Or(err, api.ErrUnproven)
	}
	return namespace, nil
}

// IsVerified reports whether namespace is author's keeper, by a claim that holds. It uses no network.
func (k *Keepers) IsVerified(author ledger.AuthorID, namespace string) bool {
	named, isVerified := k.deps.Names.KeeperOf(author)
	return isVerified && named == namespace
}

// LastContact returns what [Keepers.SetContact] has recorded, or the zero Contact.
func (k *Keepers) LastContact(author ledger.AuthorID, namespace string) Contact {
	c, ok := k.contacts.Get(contactKey{author, namespace})
	if !ok && k.IsVerified(author, namespace) {
		return k.deps.Names.KeptLog(namespace)
	}
	return c
}

// SetContact records what this node has seen of author's log at namespace. If that is her verified keeper, the record
// outlives a restart, so that one HEAD request still shows a change.
func (k *Keepers) SetContact(author ledger.AuthorID, namespace string, c Contact) {
	k.contacts.Set(contactKey{author, namespace}, c)
	if !k.IsVerified(author, namespace) {
		return
	}
	saved := k.deps.Names.KeptLog(namespace)
	hasChanged := saved.Digest != c.Digest || saved.IsOutdated != c.IsOutdated
	if hasChanged || c.At.Sub(saved.At).Abs() > saveInterval {
		k.deps.Names.SetKeptLog(namespace, c)
	}
}

// OfVerified returns author's verified keeper, or "", and the last contact with it. It uses no network.
func (k *Keepers) OfVerified(author ledger.AuthorID) (namespace string, _ Contact) {
	namespace = k.Named(author)
	if namespace == "" || !k.IsVerified(author, namespace) {
		return "", Contact{}
	}
	return namespace, k.LastContact(author, namespace)
}

// AsOf returns author's verified keeper, and when it last had exactly the size entries of the local log. namespace is
// empty if that is not known.
func (k *Keepers) AsOf(author ledger.AuthorID, size uint64) (namespace string, at time.Time) {
	if k == nil {
		return "", time.Time{}
	}
	namespace, isVerified := k.deps.Names.KeeperOf(author)
	if c := k.LastContact(author, namespace); isVerified && c.Size == size {
		return namespace, c.At
	}
	return "", time.Time{}
}

// OrDocument returns what fromPeers does. If that fails or takes long, it also asks author's keeper for the blob d of
// at most limit bytes.
func (k *Keepers) OrDocument(
	ctx context.Context, author ledger.AuthorID, d digest.Digest, limit int64, fromPeers func(context.Context) ([]byte, error),
) ([]byte, error) {
	if k.Named(author) == "" {
		return fromPeers(ctx)
	}
	searching, stop := context.WithCancel(ctx)
	defer stop()
	var fromPeer []byte
	var peersErr error
	peersDone := make(chan struct{})
	asking, enough := context.WithCancel(ctx)
	defer enough()
	go func() {
		defer close(peersDone)
		fromPeer, peersErr = fromPeers(searching)
		if peersErr == nil {
			enough()
		}
	}()
	if k.deps.HasPeers() {
		select {
		case <-peersDone:
		case <-time.After(PeersFirst):
		}
	}
	b, err := k.document(asking, author, d, limit)
	if err == nil {
		stop()
	}
	<-peersDone
	if err == nil {
		return b, nil
	}
	return fromPeer, peersErr
}

func (k *Keepers) document(ctx context.Context, author ledger.AuthorID, d digest.Digest, limit int64) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	namespace, err := k.Verified(ctx, author)
	if err != nil {
		return nil, err
	}
	return k.Document(upstream.Promptly(ctx), namespace, d, limit)
}
