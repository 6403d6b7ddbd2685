package api

import (
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// FetchRequest asks to fetch and verify an image.
//
// See [Client.Fetch]. Set Target to a name, such as "alice/app:1.0", or to a magnet link. Many callers also set Load to
// load the image into Docker, Export to write it to a file or directory, or Platform to fetch only one platform.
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
	// AwaitAttached waits for a release's signatures and attestations while they arrive, and not only for a second.
	AwaitAttached bool `json:"await_attached,omitempty"`
	// Behind marks a background fetch, which does not take priority over other transfers.
	Behind bool `json:"-"`
	// Resumes marks the download of what a pull has left for later. Like that pull, it goes on if the author's keeper fails.
	Resumes bool `json:"-"`
	// OnlyCached marks a fetch that the user has not asked for. Like a pull, it evicts only cached images.
	OnlyCached bool `json:"-"`
}

// Fetched is the result of a fetch.
//
// See [Client.Fetch].
type Fetched struct {
	Ref            string         `json:"ref"`
	Digest         string         `json:"digest"`
	Author         string         `json:"author"` // the image's author; "" for an image of another registry
	Magnet         string         `json:"magnet"`
	Verdict        ledger.Verdict `json:"verdict"`
	Size           int64          `json:"size"`
	BytesFromPeers int64          `json:"bytes_from_peers"`
	// BytesFromRegistry came by HTTPS from the author's keeper or host.
	BytesFromRegistry int64 `json:"bytes_from_registry,omitempty"`
	// BytesOnWire is the size of the bytes from peers on the wire, if nodes sent them compressed.
	BytesOnWire   int64 `json:"bytes_on_wire,omitempty"`
	BytesFromDisk int64 `json:"bytes_from_disk"`
	// Platform is the requested platform, also if it was requested by the digest of its manifest.
	Platform string  `json:"platform,omitempty"`
	Seconds  float64 `json:"seconds"`
	// SignedBy lists the people you trust who have validly signed the image, as in verify; "me" is you.
	SignedBy []string `json:"signed_by,omitempty"`
	// ReleasedBy names the owner of another registry's namespace, if she has released the image; "me" is you.
	ReleasedBy string `json:"released_by,omitempty"`
	// SharedBy is the author who shared the image, if it comes from another registry.
	SharedBy string           `json:"shared_by,omitempty"`
	Sources  map[string]int64 `json:"sources,omitempty"` // bytes from each peer, by peer id or host:port
	Moved    []Move           `json:"moved,omitempty"`   // repository transfers that led to the current author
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
