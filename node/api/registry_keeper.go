package api

import (
	"context"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api/health"
)

// KeeperChoice names a registry namespace as your keeper.
//
// See [Client.ChooseKeeper].
type KeeperChoice struct {
	Namespace string `json:"namespace"`     // REGISTRY/NAMESPACE, which you must claim
	End       bool   `json:"end,omitempty"` // it is no longer your keeper
	Way
}

// The values of [MissingUploadsRequest.Only].
const (
	OnlyNew = "new"
	OnlyLog = "log"
)

// MissingUploadsRequest asks which images a registry that is your keeper lacks.
//
// See [Client.MissingUploads].
type MissingUploadsRequest struct {
	Namespace string `json:"namespace"`
	// From and To are a range of your log's entries whose images are listed even if the registry should have them.
	From uint64 `json:"from,omitempty"`
	To   uint64 `json:"to,omitempty"`
	// Only is "new" to leave out the images that the registry has refused or deleted, or "log" to list no other images
	// than those of the range. Without it, a deleted image is left out only if it has a revoked name.
	Only string `json:"only,omitempty"`
	// Former is the keeper from which you move. Its images are listed too, and the node passes on their files.
	Former string `json:"former,omitempty"`
	// Next continues the list that has returned it.
	Next string `json:"next,omitempty"`
}

// MissingUploads lists images to push to the repository NAMESPACE/dockchain.
//
// See [Client.MissingUploads].
type MissingUploads struct {
	Images   []KeptImage `json:"images"`
	Uploaded uint64      `json:"uploaded"`          // the number of entries in your log
	More     bool        `json:"more,omitempty"`    // further images follow once these are pushed
	Next     string      `json:"next,omitempty"`    // asks for those, whether or not these were pushed
	Current  bool        `json:"current,omitempty"` // the registry needs neither images nor the log
	// Absent names the releases that are left out because this node lacks their files.
	Absent []string `json:"absent,omitempty"`
	// Shared is set if other machines may sign for you, such as jobs with a key for CI.
	Shared bool `json:"shared,omitempty"`
}

// KeptImage is an image that holds your log, a release or a document in a registry.
type KeptImage struct {
	Tag      string     `json:"tag"`
	Manifest []byte     `json:"manifest"`
	Blobs    []KeptBlob `json:"blobs"`             // those that the registry may lack
	Release  string     `json:"release,omitempty"` // a name of the release that it holds, as me/REPO:TAG
}

// KeptBlob is a blob of a [KeptImage].
type KeptBlob struct {
	Digest digest.Digest `json:"digest"`
	Size   int64         `json:"size"`
	Data   []byte        `json:"data,omitempty"` // absent for a file of a release, which has its own route
}

// KeptLogRequest asks for the image of your log.
//
// See [Client.KeptLog].
type KeptLogRequest struct {
	Namespace string `json:"namespace"`
	Uploaded  uint64 `json:"uploaded,omitempty"` // has no effect
}

// KeptLog has the image of your log, unless everybody can read that in the registry.
//
// See [Client.KeptLog].
type KeptLog struct {
	Image *KeptImage `json:"image,omitempty"`
	// Before has images to push first: a copy of the log's manifest, or your proof if the registry has lost it.
	Before []KeptImage `json:"before,omitempty"`
}

// StagedRequest asks what a publish needs in the registry before it signs.
//
// See [Client.Staged].
type StagedRequest struct {
	Stage  string `json:"stage"`            // as in the request of that publish
	Pushed bool   `json:"pushed,omitempty"` // you have pushed the images of the previous answer, so it may go on
}

// Staged has the images for which a publish waits.
//
// See [Client.Staged].
type Staged struct {
	Images []KeptImage `json:"images"`
}

// KeeperCheckRequest asks what readers get from a registry that is your keeper.
//
// See [Client.CheckKeeper].
type KeeperCheckRequest struct {
	Namespace string `json:"namespace"`
	// From and Image name releases without which the check fails: those from that entry on, and the one of that image.
	From  uint64        `json:"from,omitempty"`
	Image digest.Digest `json:"image,omitempty"`
}

// KeeperCheck compares your log with a registry.
//
// See [Client.CheckKeeper].
type KeeperCheck struct {
	Current bool                    `json:"current"` // the registry has your whole log
	Lacking []health.LackingRelease `json:"lacking,omitempty"`
	// LackingDocuments counts the READMEs and file indexes that the registry lacks, and this node has.
	LackingDocuments int    `json:"lacking_documents,omitempty"`
	Unlisted         string `json:"unlisted,omitempty"` // why it is unknown which releases the registry lacks
}

// KeptBlobParams names a file of a release.
type KeptBlobParams struct {
	Digest string `path:"digest"`
}

// ChooseKeeper records in the author's log that a registry is her keeper, or no longer is, unless the log says so.
func (c *Client) ChooseKeeper(ctx context.Context, req KeeperChoice) (Said, error) {
	return call(ctx, c, RouteChooseKeeper, req)
}

// MissingUploads reads the author's log in a registry, imports what this node lacks, and lists what the registry lacks.
func (c *Client) MissingUploads(ctx context.Context, req MissingUploadsRequest) (MissingUploads, error) {
	return call(ctx, c, RouteMissingUploads, req)
}

// KeptLog reads the author's log in a registry as [Client.MissingUploads] does, and returns the image to replace it with.
func (c *Client) KeptLog(ctx context.Context, req KeptLogRequest) (KeptLog, error) {
	return call(ctx, c, RouteKeptLog, req)
}

// Staged waits until a publish has images to push, and returns them. It never returns once that publish has ended.
func (c *Client) Staged(ctx context.Context, req StagedRequest) (Staged, error) {
	return call(ctx, c, RouteStaged, req)
}

// CheckKeeper reads the author's log and releases in a registry as a stranger does, and reports what is missing.
func (c *Client) CheckKeeper(ctx context.Context, req KeeperCheckRequest) (KeeperCheck, error) {
	return call(ctx, c, RouteCheckKeeper, req)
}

// OpenKeptBlob streams a file of a [KeptImage]. The caller must close the stream.
func (c *Client) OpenKeptBlob(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
	res, err := c.do(ctx, RouteKeptBlob.Pattern, &KeptBlobParams{d.String()})
	if err != nil {
		return nil, err
	}
	return res.Body, nil
}
