package fetch

import (
	"cmp"
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// FetchRequest asks to fetch and verify an image.
type FetchRequest struct {
	// Target is a magnet link, or a reference: "alice/app:1.0",
	// "bafkrei…/app:1.0", "me/app@sha256:…".
	Target string `json:"target"`
	// Timeout is the longest time without progress, during both the search and the download. 0: one minute.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Load loads the image into the Docker Engine, with the tag LoadAs. The default is the release's signed name, if
	// Docker does not use that for an image of another repository. It begins with the author if the image could
	// otherwise pass for another. An image requested only by digest gets no tag.
	Load   bool   `json:"load,omitempty"`
	LoadAs string `json:"load_as,omitempty"`
	// Export writes the image as "oci:DIR[:NAME]", as "docker-archive:FILE[:NAME:TAG]" (a tar for
	// docker load, skopeo and podman), or as "oci-archive:FILE[:NAME]". Paths are absolute. The
	// default name is that of the release, as with Load.
	Export string `json:"export,omitempty"`
	// Platform fetches only this platform, os/arch[/variant]. "": all of them.
	Platform string `json:"platform,omitempty"`
	// Behind marks a background fetch, which does not take priority over other transfers.
	Behind bool `json:"-"`
	// OnlyCached marks a fetch that the user has not asked for. Like a pull, it evicts only cached images.
	OnlyCached bool `json:"-"`
}

// A Subject is an image that the user's trust rules are asked about.
type Subject struct {
	Author ledger.AuthorID // "" for an image of another registry
	Repo   string          // for such an image, it starts with the registry's host
	Digest digest.Digest
	Index  digest.Digest // a multi-platform index that contains the image, or ""
	// LocalNames are the names that the image is about to get in Docker or in an exported file.
	LocalNames []string
}

// Approve returns an error if the user's trust rules forbid an image. Otherwise it may return a reason for accepting
// the image, to add to the verification result.
type Approve func(context.Context, Subject) (*ledger.Reason, error)

// ApproveAll is the Approve that accepts every release.
func ApproveAll(context.Context, Subject) (*ledger.Reason, error) { return nil, nil }

// An approvalRequest is a FetchRequest together with the function that checks the image against the user's trust
// rules.
type approvalRequest struct {
	FetchRequest
	approve Approve
}

// checkApproved checks the release c against the user's trust rules, and records the result in c. It is called before
// the download.
func (a approvalRequest) checkApproved(ctx context.Context, c *Candidate) error {
	s := Subject{Author: c.Publisher(), Repo: c.Release.Repo, Digest: c.Release.Image.Digest}
	if c.Share != nil {
		s.Repo, s.Index = c.Repo().String(), c.Share.Root().Digest
	}
	if a.Load && !c.ByName {
		s.LocalNames = append(s.LocalNames, cmp.Or(a.LoadAs, c.name))
	}
	if a.Export != "" && !c.ByName {
		s.LocalNames = append(s.LocalNames, exportedName(a.Export, c.name))
	}
	why, err := a.approve(ctx, s)
	c.refused = err != nil && c.Share != nil
	if why != nil {
		c.trusted = []ledger.Reason{*why}
	}
	return err
}

// Fetched is the result of a fetch.
type Fetched struct {
	Ref            string         `json:"ref"`
	Digest         string         `json:"digest"`
	Author         string         `json:"author"` // the image's author; "" for an image of another registry
	Magnet         string         `json:"magnet"`
	Verdict        ledger.Verdict `json:"verdict"`
	Size           int64          `json:"size"`
	BytesFromPeers int64          `json:"bytes_from_peers"`
	// BytesOnWire is the size of the bytes from peers on the wire, if nodes sent them compressed.
	BytesOnWire   int64 `json:"bytes_on_wire,omitempty"`
	BytesFromDisk int64 `json:"bytes_from_disk"`
	// Platform is the requested platform, also if it was requested by the digest of its manifest.
	Platform string  `json:"platform,omitempty"`
	Seconds  float64 `json:"seconds"`
	// SignedBy lists the people you trust who have validly signed the image, as in verify; "me" is you.
	SignedBy []string `json:"signed_by,omitempty"`
	// SharedBy is the author who shared the image, if it comes from another registry.
	SharedBy string           `json:"shared_by,omitempty"`
	Sources  map[string]int64 `json:"sources,omitempty"` // bytes from each peer, by peer id or host:port
	Moved    []authorlog.Move `json:"moved,omitempty"`   // repository transfers that led to the current author
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
	// Old is a warning if the image's registry is down or has deleted the tag, and this is its last answer.
	Old string `json:"old,omitempty"`
	// Lacks is a warning if the registry has not sent the manifests of some other platforms.
	Lacks string `json:"lacks,omitempty"`
	// Foreign is the number of non-distributable layers, which were left out.
	Foreign int `json:"foreign,omitempty"`
	// Loaded is the name in the Docker Engine, or the id of an image without a name.
	Loaded   string `json:"loaded,omitempty"`
	Exported string `json:"exported,omitempty"` // the path that was written
}
