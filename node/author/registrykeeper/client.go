package registrykeeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Registries sends anonymous requests, over TLS and only to public addresses. [upstream.Client] implements it.
type Registries interface {
	HeadOrStatus(context.Context, upstream.Ref) (digest.Digest, error)
	Manifest(context.Context, upstream.Ref) (image.Descriptor, []byte, error)
	Document(ctx context.Context, ref upstream.Ref, d digest.Digest, limit int64) ([]byte, error)
	Blob(ctx context.Context, ref upstream.Ref, d digest.Digest, from, to int64) (io.ReadCloser, error)
	Tags(ctx context.Context, ref upstream.Ref, query url.Values) (tags []string, next url.Values, err error)
	WithoutRetries(stall time.Duration) *upstream.Client
}

// A Client reads what namespaces keep. It asks for no other repository than [Repository].
type Client struct {
	Registries Registries
	isAuthors  bool // see [Client.ForAuthor]
}

// IsNamespace reports whether name is the canonical name of a registry namespace.
func IsNamespace(name string) bool {
	return nameproof.IsCanonical(name) && nameproof.KindOf(name) == nameproof.Namespace
}

func refOf(namespace string) (upstream.Ref, error) {
	if !IsNamespace(namespace) {
		return upstream.Ref{}, fmt.Errorf("%w: %.200q is not a namespace of a registry", api.ErrBadRequest, namespace)
	}
	return upstream.ParseRef(Repository(namespace) + ":" + LogTag)
}

// OpenLog returns the log at namespace, and the digest of its manifest. If that is one of known, it downloads nothing,
// and the log is nil. If there is no log, the error is [api.ErrRegistryNotFound].
func (c Client) OpenLog(ctx context.Context, namespace string, known ...digest.Digest) (*Log, digest.Digest, error) {
	return c.WatchLog(ctx, namespace, func() {}, known...)
}

// WatchLog is [Client.OpenLog], but calls onChange as soon as the registry has shown a digest that is not known, which
// may be long before the log is read or fails. It may call it again.
func (c Client) WatchLog(
	ctx context.Context, namespace string, onChange func(), known ...digest.Digest,
) (*Log, digest.Digest, error) {
	log, d, err := c.openLog(ctx, namespace, onChange, known)
	if err != nil {
		return nil, "", fmt.Errorf("reading %s:%s: %w", Repository(namespace), LogTag, err)
	}
	return log, d, nil
}

func (c Client) openLog(ctx context.Context, namespace string, onChange func(), known []digest.Digest) (*Log, digest.Digest, error) {
	ref, err := refOf(namespace)
	if err != nil {
		return nil, "", err
	}
	isKnown := func(d digest.Digest) bool { return slices.Contains(known, d) }
	manifest, d, err := c.readManifest(ctx, manifestQuery{
		ref:           ref,
		startsWithGet: !slices.ContainsFunc(known, func(d digest.Digest) bool { return d != "" }),
		isEnough:      isKnown,
		onOther:       onChange,
	})
	if err != nil || isKnown(d) {
		return nil, d, err
	}
	onChange()
	log, err := openLog(ctx, manifest, func(ctx context.Context, want image.Descriptor) ([]byte, error) {
		b, err := c.document(ctx, ref, want.Digest, want.Size)
		if err != nil { // a missing layer does not mean that there is no log
			return nil, fmt.Errorf("%w: a layer of the log: %v", api.ErrRegistryUnreachable, err)
		}
		return b, nil
	})
	if err != nil {
		return nil, "", err
	}
	return log, log.Digest, nil
}

// ProofDigest returns the digest of the image that proves who owns namespace, or "" if there is none. If HEAD shows
// want, or any digest while want is "", it downloads nothing.
func (c Client) ProofDigest(ctx context.Context, namespace string, want digest.Digest) (digest.Digest, error) {
	ref, err := refOf(namespace)
	if err != nil {
		return "", err
	}
	ref.Tag = nameproof.Tag
	isEnough := func(d digest.Digest) bool { return want == "" || d == want }
	_, d, err := c.readManifest(ctx, manifestQuery{ref: ref, isEnough: isEnough, onOther: func() {}})
	if errors.Is(err, api.ErrRegistryNotFound) {
		return "", nil
	}
	return d, err
}

// OpenBlob returns the unverified bytes [from, to) of blob d at namespace.
func (c Client) OpenBlob(ctx context.Context, namespace string, d digest.Digest, from, to int64) (io.ReadCloser, error) {
	ref, err := refOf(namespace)
	if err != nil {
		return nil, err
	}
	if !c.isAuthors {
		return c.Registries.Blob(ctx, ref, d, from, to)
	}
	return ask(ctx, c, "GET of the blob "+d.String(), func() (io.ReadCloser, error) {
		return c.Registries.WithoutRetries(0).Blob(ctx, ref, d, from, to)
	})
}

// Document returns the verified blob d at namespace, which has at most limit bytes.
func (c Client) Document(ctx context.Context, namespace string, d digest.Digest, limit int64) ([]byte, error) {
	ref, err := refOf(namespace)
	if err != nil {
		return nil, err
	}
	return c.document(ctx, ref, d, limit)
}

func (c Client) document(ctx context.Context, ref upstream.Ref, d digest.Digest, limit int64) ([]byte, error) {
	if !c.isAuthors {
		return c.Registries.Document(ctx, ref, d, limit)
	}
	return ask(ctx, c, "GET of the blob "+d.String(), func() ([]byte, error) {
		return c.sender().Document(ctx, ref, d, limit)
	})
}
