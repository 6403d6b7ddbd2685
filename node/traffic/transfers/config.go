package transfers

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/image"
)

// PullConfig configures pulls through the registry. Zero fields take their defaults.
type PullConfig struct {
	// Patience is the idle timeout of a pull. Clients wait 100 seconds or more, so the node times out first and can
	// report a reason. Default 30 s.
	Patience time.Duration
	// Fresh is how long the digest of an upstream tag is cached. Default 0: every pull asks the upstream registry.
	Fresh time.Duration
	// Soon is the timeout for resolving an upstream tag when a cached digest is available as a fallback. It doubles
	// for a registry that responded recently. Default 5 s.
	Soon time.Duration
	// Away and AwayMost are the initial and maximum backoff for an unreachable registry. Default 1 s and 30 s.
	Away, AwayMost time.Duration
	// SwarmBudget is how long to search for peers that have an upstream layer before downloading it from its registry.
	// It is also their head start before their speed is compared with the registry's. Default 200 ms.
	SwarmBudget time.Duration
	// SwarmPatience is how long peers may send nothing before the rest of a layer is downloaded from its registry.
	// Default 5 s.
	SwarmPatience time.Duration
	// Linger is how long a download continues after its last client leaves, because clients reconnect, or request
	// layers after the manifest. Downloaded bytes are kept, and a later request resumes from them. Default 2 min.
	Linger time.Duration
	// Follow is how often the upstream tags that this node shares and keeps up to date are checked for a new image.
	// Default 6 h.
	Follow time.Duration
	// TrustPeople resolves the tags of an unreachable registry to the digests that trusted people signed when they
	// shared those tags. By default, only digests cached by this node or its site are used.
	TrustPeople bool
}

// Filled returns c with defaults in place of unset fields.
func (c PullConfig) Filled() PullConfig {
	or := func(d *time.Duration, v time.Duration) {
		if *d <= 0 {
			*d = v
		}
	}
	or(&c.Patience, 30*time.Second)
	or(&c.Soon, 5*time.Second)
	or(&c.Away, time.Second)
	or(&c.AwayMost, 30*time.Second)
	or(&c.SwarmBudget, 200*time.Millisecond)
	or(&c.SwarmPatience, 5*time.Second)
	or(&c.Linger, 2*time.Minute)
	or(&c.Follow, 6*time.Hour)
	return c
}

// ErrBusy means that the node has reached its limit of concurrent transfers.
var ErrBusy = errors.New("too many transfers at once")

// PullRequest asks for an image on behalf of a client of the registry.
type PullRequest struct {
	Target string // image name: "alice/app:1.0", "bafk…/app@sha256:…", "quay.io/org/app:1.0"
	Client string // user agent, for the list of pulls
	From   string // the client's host:port; "" if there is no connection
	// Peek requests only the root manifest, as for HEAD. Layers are fetched when a client pulls the image or opens a
	// layer.
	Peek bool
	// Wholly is set for a client that must get either the whole image from this node or none of it. For an upstream
	// image, the node locates the layers before it responds.
	Wholly bool
	// Approver, if not nil, must accept the image before any layer is fetched.
	Approver Approver
}

// Approver says whether a client may have an image.
type Approver interface {
	// Approve returns an error if the client may not pull the image with this root manifest.
	Approve(ctx context.Context, root image.Descriptor) error
}

// Approve calls r.Approver. It accepts every image if there is none.
func (r PullRequest) Approve(ctx context.Context, root image.Descriptor) error {
	if r.Approver == nil {
		return nil
	}
	return r.Approver.Approve(ctx, root)
}

// Pulled is an image that a client may read.
type Pulled struct {
	// Root is the verified root manifest or index. It and the manifests and configs below it are local, or can be
	// opened with OpenContent.
	Root image.Descriptor
	// Stale, if not zero, means that the upstream registry was unreachable and Root is its cached response from that
	// time.
	Stale time.Time
	// Whose is the ID of the peer whose cached digest was used because the registry was unreachable. It is "" if this
	// node's own cache was used.
	Whose string
	// People names the trusted people whose signed statements supplied the tag's digest in place of the registry. If
	// it is not empty, Stale is the day on which they signed.
	People []string
	// Said describes the conflicting digests that others reported for the tag, if any.
	Said string
	// Deleted means that the registry no longer has the tag. Root is served because it is pinned.
	Deleted bool
	// InOutage means that the registry gave no answer now, so a deleted tag may have returned.
	InOutage bool
	// OutdatedLog is a warning if the log of the image's author may lack a revocation, with the date of what it has.
	OutdatedLog string
	// MovedTo is the digest to which the tag's author has moved it, if nobody sends that release. Root is then the
	// earlier release that is pinned under the tag.
	MovedTo string
}

// Old returns a warning for users if the tag was resolved from stale data, and "" otherwise.
func (p Pulled) Old() string {
	if p.MovedTo != "" {
		return "its author has moved this tag to " + p.MovedTo + ", which nobody sends now; this is the pinned release"
	}
	if p.Stale.IsZero() {
		return ""
	}
	if p.Deleted && p.InOutage {
		return "the registry does not answer; it had deleted this tag, which is pinned, and this is the answer of " +
			p.Stale.UTC().Format(time.RFC3339)
	}
	if p.Deleted {
		return "the registry no longer has this tag; it is pinned, and this is the answer of " +
			p.Stale.UTC().Format(time.RFC3339)
	}
	if len(p.People) > 0 {
		return fmt.Sprintf("the registry does not answer; this is what the tag was on %s, according to %s, whom you trust",
			p.Stale.UTC().Format(time.DateOnly), strings.Join(p.People, " and "))
	}
	whose := "this node"
	if p.Whose != "" {
		whose = "member " + p.Whose + " of this site"
	}
	old := fmt.Sprintf("the registry does not answer; this is its answer of %s, saved by %s",
		p.Stale.UTC().Format(time.RFC3339), whose)
	if p.Said != "" {
		old += "; others say that it is " + p.Said
	}
	return old
}
