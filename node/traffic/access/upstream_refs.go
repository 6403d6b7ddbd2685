package access

import (
	"errors"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// HostOf returns the canonical name of ref's registry.
func HostOf(ref upstream.Ref) string {
	host, _, _ := strings.Cut(ref.Repository(), "/")
	return host
}

// WithDigest returns the reference to d in ref's repository.
func WithDigest(ref upstream.Ref, d digest.Digest) upstream.Ref {
	return upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: d}
}

// IsRefusal reports whether a registry has denied a request, or does not have what it names.
func IsRefusal(err error) bool {
	isDeniedByRegistry := errors.Is(err, api.ErrRegistryDenied) && !errors.Is(err, login.ErrHelperFailed)
	return errors.Is(err, api.ErrRegistryNotFound) || isDeniedByRegistry
}

// IsNode reports whether requests to ref's repository on the requester's behalf use the node's own credentials, rather
// than a client's login or none.
func IsNode(who Requester, ref upstream.Ref) bool {
	return who.Identity().Node && !who.Login.IsFor(ref.Repository())
}

// RequestKey returns a key that is equal for requests with the same reference and credentials. Such requests may share
// one answer from the registry.
func RequestKey(who Requester, ref upstream.Ref) string {
	return ref.String() + who.Identity().Key()
}
