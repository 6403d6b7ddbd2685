package api

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// VerifyRequest asks to verify one image.
//
// See [Client.VerifyImage]. Set Target to a name, a magnet link, or a source as in a [PublishRequest]. Set Quick to
// skip rehashing a release that the node has stored.
type VerifyRequest struct {
	Target   string `json:"target"`             // a release by its name or link, or an image as in a PublishRequest
	Insecure bool   `json:"insecure,omitempty"` // allows plain HTTP and unverified TLS for a docker:// target
	// Quick skips rehashing a release that is stored on this node, and relies on the check made at download.
	Quick bool `json:"quick,omitempty"`
}

// Checked is the verification result for one image in the Docker Engine.
type Checked struct {
	ID     digest.Digest `json:"id"`
	Names  []string      `json:"names"` // as shown by docker images; none: the image is dangling
	State  string        `json:"state"` // trusted, refused, unknown, altered or unread
	Why    string        `json:"why"`
	Ref    string        `json:"ref,omitempty"`    // the matching release, if any
	Author string        `json:"author,omitempty"` // author of the matching release
}

// CheckedAll lists the verification results for all images in the Docker Engine.
//
// See [Client.VerifyAll].
type CheckedAll struct {
	Images []Checked `json:"images"`
}

// Verified is the result of verifying one image.
//
// See [Client.Verify] and [Client.VerifyImage].
type Verified struct {
	Ref    string `json:"ref"`
	Digest string `json:"digest,omitempty"`
	Author string `json:"author,omitempty"`
	Names  []Name `json:"names,omitempty"` // the author's verified domains and accounts
	// SignedBy lists the people you trust who have validly signed the image, as in fetch; "me" is you.
	SignedBy []string `json:"signed_by,omitempty"`
	// ReleasedBy names the author if Ref is a name in her registry namespace; "me" is you.
	ReleasedBy string `json:"released_by,omitempty"`
	Magnet     string `json:"magnet,omitempty"`
	Local      bool   `json:"local"` // the bytes are on this node, and were hashed again
	// Copy says which copy of the image was hashed: "node", "docker", or the file or registry that the request named.
	// It is left out if only signatures were checked.
	Copy string `json:"copy,omitempty"`
	// Foreign is the number of non-distributable layers, which no node stores or checks. It is 0 if the image is not
	// on this node.
	Foreign int            `json:"foreign,omitempty"`
	Verdict ledger.Verdict `json:"verdict"`
	Moved   []Move         `json:"moved,omitempty"` // transfers of the repository to its current owner
	// Shared describes an image of another registry, and who shares it. It does not affect the
	// verdict.
	Shared *Shared `json:"shared,omitempty"`
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
	Opinions
}

// Verify returns the verdict on target: a reference, a magnet link, or any image source that Publish accepts.
func (c *Client) Verify(ctx context.Context, target string, progress func(Progress)) (Verified, error) {
	return c.VerifyImage(ctx, VerifyRequest{Target: target}, progress)
}

// VerifyImage is like Verify, with the additional options in req.
func (c *Client) VerifyImage(ctx context.Context, req VerifyRequest, progress func(Progress)) (Verified, error) {
	return stream(ctx, c, RouteVerify, req, progress)
}

// VerifyAll checks every image in the Docker Engine against the trust policy.
func (c *Client) VerifyAll(ctx context.Context, progress func(Progress)) (CheckedAll, error) {
	return stream(ctx, c, RouteVerifyAll, EmptyRequestBody{}, progress)
}
