package api

import (
	"context"
	"errors"
	"fmt"
)

// Errors from upstream registries.
var (
	// ErrBadRegistryReference means that a string is not a valid reference to an image in a registry.
	ErrBadRegistryReference = errors.New("not an image in a registry")
	// ErrRegistryDenied means that a registry requires credentials that are unavailable, or that cannot be sent safely.
	ErrRegistryDenied = errors.New("the registry denies access to this node")
	// ErrPrivateAddress means that a registry leads to a private address that the setting private_hosts does not allow.
	// Errors that match it also match ErrRegistryDenied.
	ErrPrivateAddress = errors.New("the registry leads to a private address")
	// ErrRegistryNotFound means that the registry has no such image.
	ErrRegistryNotFound = errors.New("the registry has no such image")
	// ErrRegistryRateLimited means that the registry's rate limit is exhausted.
	ErrRegistryRateLimited = errors.New("the registry has a rate limit")
	// ErrRegistryUnreachable means that the registry did not respond, or sent an invalid response.
	ErrRegistryUnreachable = errors.New("the registry cannot be reached")
)

// Errors that users see when a request to an upstream registry fails.
var (
	// ErrUpstream means that a request to an upstream registry failed, and no cached response can replace it.
	ErrUpstream = errors.New("cannot get it from its registry")
	// ErrUpstreamDenied means that the upstream registry denied access to the image.
	ErrUpstreamDenied = errors.New("not allowed to get it from its registry")
	// ErrUpstreamLimited means that the upstream registry's rate limit was exceeded.
	ErrUpstreamLimited = errors.New("too many requests to its registry")
)

// Errors from reading an image from an archive, an OCI layout or the Docker Engine.
var (
	// ErrBadArchive means that a tar or layout is not an image, or is malformed or malicious.
	ErrBadArchive = errors.New("not a valid image archive")
	// ErrNoSuchImage means that a source lacks the requested image.
	ErrNoSuchImage = errors.New("no such image")
	// ErrSeveralImages means that a source has several images and none was named.
	ErrSeveralImages = errors.New("source contains several images")
	// ErrIncompleteImage means that a source lacks some of the image's files.
	ErrIncompleteImage = errors.New("image is incomplete")
	// ErrMissingBlobs means that Docker has an image's layers only in unpacked form, and that no other source has the
	// original blobs. It wraps ErrIncompleteImage.
	ErrMissingBlobs = fmt.Errorf("%w: Docker does not have its original layers", ErrIncompleteImage)
	// ErrSomePlatforms means that Docker has several of an image's platforms, but not all. It wraps ErrIncompleteImage.
	ErrSomePlatforms = fmt.Errorf("%w: Docker has only some of its platforms", ErrIncompleteImage)
	// ErrCorruptFile means that content does not match its digest.
	ErrCorruptFile = errors.New("content does not match its digest")
	// ErrArtifact means that the content is an OCI artifact, not a runnable image.
	ErrArtifact = errors.New("not a container image")
	// ErrUnreadableFile means that permission to read a source was denied.
	ErrUnreadableFile = errors.New("it cannot be read")
)

// Errors from the node's store of blobs. They are wrapped with the digest concerned.
var (
	// ErrNoBlob means that the node does not have a blob.
	ErrNoBlob = errors.New("blob not found")
	// ErrDiskFull means that the disk has no room for a blob. It comes with the system's error, if there is one.
	ErrDiskFull = errors.New("no space left for blobs")
	// ErrStorageQuota means that a write would exceed the storage quota.
	ErrStorageQuota = errors.New("the storage quota is used up")
)

// Hints for failed requests to upstream registries.
const (
	loginHint       = "log in to that registry with docker login, on the node's machine and as the user that runs the node"
	unreachableHint = "check that the node's machine can reach that registry, or set a proxy with " +
		"dockchain run --proxy; dockchain pulls shows its answers"
	privateAddressHint = "if you trust that registry with this host, " +
		"add private_hosts to the node's config.toml as the message shows, and restart the node"
)

// UpstreamError wraps an error from an upstream registry in the matching error for users, such as [ErrUpstream].
func UpstreamError(err error) error {
	switch {
	case errors.Is(err, ErrRegistryNotFound):
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	case errors.Is(err, ErrRegistryDenied):
		return fmt.Errorf("%w: %w", ErrUpstreamDenied, err)
	case errors.Is(err, ErrRegistryRateLimited):
		return fmt.Errorf("%w: %w", ErrUpstreamLimited, err)
	case errors.Is(err, context.Canceled):
		return err
	}
	return fmt.Errorf("%w: %w", ErrUpstream, err)
}

// ErrMalformed means that a peer's request or response is invalid. It is reported to peers, not to users.
var ErrMalformed = errors.New("the peer sent garbage")
