package api

import (
	"context"
	"time"
)

// Loads is the queue of images to load into Docker. [Client] implements it.
type Loads interface {
	NextLoad(context.Context, Loader) (LoadJob, error)
	ReportLoad(context.Context, LoadReport) error
}

// LoaderUser is the user name with which Docker logs in to the node's registry, if that requires a login, when the
// node makes Docker pull the new image of a tag that the node follows.
const LoaderUser = "dockchain-load"

// The states of loading an image into Docker, as an [InDocker] or a [LoadReport] shows them.
const (
	LoadWaiting   = "waiting"
	LoadUnpacking = "unpacking"
	LoadDone      = "loaded"
	LoadRemoved   = "removed"
	LoadRefused   = "refused"
	LoadNoRoom    = "no room"
	LoadFailed    = "failed"
	LoadNoEngine  = "no engine"
)

// InDocker is the status of loading a followed image's newest release into Docker.
type InDocker struct {
	// State is waiting, unpacking, loaded, removed (by the user, from Docker), refused (by the user's rules),
	// no room, or failed.
	State   string    `json:"state"`
	Name    string    `json:"name,omitempty"`    // Docker name of the last loaded release
	Digest  string    `json:"digest,omitempty"`  // digest of the last loaded release
	Since   time.Time `json:"since,omitzero"`    // when it was loaded
	Next    time.Time `json:"next,omitzero"`     // time of the next load attempt
	Why     string    `json:"why,omitempty"`     // why it is not loaded
	Missing int64     `json:"missing,omitempty"` // additional bytes needed on Docker's disk
}

// LoadProblem explains why no image can be loaded into Docker.
type LoadProblem struct {
	Why string `json:"why"`
	Fix string `json:"fix"` // a command or an instruction
}

// Loaded is an image that a loader put into Docker.
type Loaded struct {
	Name string `json:"name"` // the image's name in Docker, such as localhost:5000/alice/app:1.0
	ID   string `json:"id"`   // Docker's image ID
}

const (
	// LoadReportEvery is how often the program that loads images into Docker sends the node a heartbeat while
	// Docker unpacks an image.
	LoadReportEvery = 2 * time.Second
)

// Loader is a program that asks for images to load into Docker.
//
// See [Client.NextLoad]. Set Registry to the host:port at which that Docker reaches the node's registry.
type Loader struct {
	// Registry is the host:port under which Docker reaches the node's registry.
	Registry string `json:"registry"`
}

// LoadJob tells a loader program which image to load into Docker. A job without a name only checks whether Docker
// responds.
//
// See [Client.NextLoad].
type LoadJob struct {
	ID       string      `json:"id"`                 // empty if there is no job yet; poll again
	Name     string      `json:"name,omitempty"`     // the image to pull: localhost:5000/alice/app:1.0
	Digest   string      `json:"digest,omitempty"`   // the digest that the name currently resolves to
	Password string      `json:"password,omitempty"` // for the node's registry, if it requires a login
	Layers   []LoadLayer `json:"layers,omitempty"`   // the image's layers, base first; empty if their sizes are unknown
	Remove   []Loaded    `json:"remove,omitempty"`   // old releases to remove afterwards, unless something uses them
	Check    []Loaded    `json:"check,omitempty"`    // images that Docker should still have
}

// LoadReport is a loader program's report of the progress or result of loading an image into Docker.
//
// See [Client.ReportLoad]. Set ID to the job's ID, and State to how far the job has come.
type LoadReport struct {
	ID      string   `json:"id"`                // the job's ID
	State   string   `json:"state"`             // unpacking; or, at the end, loaded, no room, failed or no engine
	Image   string   `json:"image,omitempty"`   // Docker's id of the image
	Digest  string   `json:"digest,omitempty"`  // the digest that Docker pulled
	Had     bool     `json:"had,omitempty"`     // Docker had the image before
	Gone    []Loaded `json:"gone,omitempty"`    // images from the job's remove and check lists that Docker no longer has
	Missing int64    `json:"missing,omitempty"` // additional bytes needed on Docker's disk
	Why     string   `json:"why,omitempty"`
	Fix     string   `json:"fix,omitempty"` // a command that makes Docker available
}

// LoadLayer is a layer of an image that is to be loaded into Docker.
type LoadLayer struct {
	DiffID   string `json:"diff_id"`
	Size     int64  `json:"size"`     // bytes of the file that Docker pulls
	Unpacked int64  `json:"unpacked"` // uncompressed size in bytes; may be an estimate
}

// NextLoad waits for the next image that the caller should load into Docker. by holds the address at which that Docker
// reaches the node's registry. NextLoad returns an empty job if the long poll times out.
func (c *Client) NextLoad(ctx context.Context, by Loader) (LoadJob, error) {
	return call(ctx, c, RouteNextLoad, by)
}

// ReportLoad reports a load job's progress. It returns ErrNotFound if the job was cancelled.
func (c *Client) ReportLoad(ctx context.Context, r LoadReport) error {
	return send(ctx, c, RouteReportLoad, r)
}
