// Package doctor diagnoses problems with a node and its environment. Each result states the problem, its cause and a
// suggested fix. The checks leave nothing changed.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// Values of Line.State.
const (
	OK   = "ok"
	Warn = "warn" // works, but could be better
	Fail = "fail"
)

// Line is one result of a check.
type Line struct {
	Check string `json:"check"` // the name of the check
	State string `json:"state"`
	Text  string `json:"text"`
	Cause string `json:"cause,omitempty"`
	Mend  string `json:"mend,omitempty"` // suggested fix: a command or instructions
	Tip   string `json:"tip,omitempty"`  // optional improvement for a passing check
}

// Node is the API that the checks query. It is backed by a running node or by the data directory opened offline.
type Node interface {
	Status(context.Context) (api.Status, error)
	Author(ctx context.Context, name string) (api.AuthorStatus, error)
	Peers(context.Context) ([]api.PeerStatus, error)
	Clock(context.Context) (api.ClockStatus, error)
	CheckKeeper(context.Context, api.KeeperCheckRequest) (api.KeeperCheck, error)
	ExplainPolicy(context.Context, api.PolicyRequest) (api.PolicyStatus, error)
}

// Engine is the part of the Docker Engine client that the checks use.
type Engine interface {
	Version(context.Context) (string, error)
	Mirrors(context.Context) ([]string, error)
	Close() error
}

// Client is a container runtime that is configured to use a node as its mirror.
type Client struct {
	Name string
	Node string // host:port of the node that the runtime pulls from
	Undo string // command line that stops the runtime from using the node
	// Only is the command line that configures this runtime to pull from the node alone. It is empty if the runtime is
	// already configured that way, or is already reported in Patient.Bypasses.
	Only string
}

// Patient describes the node and the environment that Examine checks.
type Patient struct {
	Home string // the data directory
	// Closed is true if this user cannot read the data directory, as with the system service.
	Closed bool
	// Start is the command line that suggested fixes give for starting the node. Empty means "dockchain run".
	Start string
	// Listeners are the node's configured listen addresses, by flag name.
	Listeners map[string]string
	// Policy is the path of the witness policy, or empty if there is none.
	Policy string
	// ConfigErr is the error from reading the configuration file and environment variables, if any.
	ConfigErr error
	// ConfigSkipped is why the default configuration file could not be read, or nil.
	ConfigSkipped error
	// ShellProxy is the command's HTTPS_PROXY without credentials, or empty.
	ShellProxy string

	// Node is the API of the node being checked. It is nil if the data directory does not exist, or cannot be opened
	// (see OpenErr).
	Node    Node
	Running bool
	OpenErr error
	// Notes are the warnings logged while opening the data directory.
	Notes []string

	// Samples is the number of randomly chosen stored blobs whose digests are verified to detect corruption.
	Samples int
	// OpenEngine opens the Docker Engine.
	OpenEngine func(context.Context) (Engine, error)
	// Installed reports whether a program is installed on this machine. It may be nil.
	Installed func(program string) bool
	// StartsEarly is true if podman is set up for lazy pulls ("dockchain setup podman --early").
	StartsEarly bool
	// EarlyClients are all container runtimes that are set up for lazy pulls.
	EarlyClients []string
	// RunContainer runs and removes a test container in "docker" or "containerd". It may be nil.
	RunContainer func(ctx context.Context, client string) error
	// HasDiffer reports whether "docker" or "containerd" is configured to mount complete layers. It may be nil.
	HasDiffer func(client string) (bool, error)
	// Clients are the container runtimes that are configured to use a node as their mirror.
	Clients []Client
	// Routes returns how clients connect to nodes, given the examined node's addresses. If set, it replaces Clients.
	Routes func(api.Addresses) []endpoint.Route
	// Registries are those of the node's pins and of the user's logins.
	Registries []string
	// Files are the paths that the node's settings name, by flag name.
	Files map[string]string
	// Bypasses lists the container runtimes that can pull an image directly from its registry even if the node refuses
	// it.
	Bypasses []setup.Bypass
	// Pushes describes the pushes of the container runtimes that are set up with --strict.
	Pushes []setup.Pushes
	// Room returns the free bytes and inodes of the file system that contains dir.
	Room func(dir string) (bytes, files uint64, err error)
	// LookUp resolves a host name. Nil means the system resolver.
	LookUp func(ctx context.Context, host string) ([]string, error)
	// Now is the clock.
	Now func() time.Time
	// InContainer reports whether the program runs in a container. Nil means listeners.InContainer.
	InContainer func() bool
}

// Examine runs every check, and adds the problems that the node knows.
func Examine(ctx context.Context, p *Patient) []Line {
	var lines []Line
	for _, check := range []func(context.Context, *Patient) []Line{
		checkConfig, checkData, checkDisk, checkStore,
		checkBlobs, checkRevoked, checkKeys, checkAuthor, checkNames, checkRegistryKeeper,
		checkDates, checkMembers, checkWitnesses,
		checkPorts, checkListeners, checkProxy, checkPeers, checkSite, checkRateLimits,
		checkClock, checkDocker, checkLoads, checkSnapshotter, checkMounts, checkClients, checkContentStore,
	} {
		lines = append(lines, check(ctx, p)...)
	}
	if report := podReport(ctx, p); report != nil {
		lines = inPod(lines, *report)
	}
	return withProblems(lines, knownProblems(ctx, p))
}

func (p *Patient) startHint() string { return cmp.Or(p.Start, "dockchain run") }

func ok(check, text string) []Line { return []Line{{Check: check, State: OK, Text: text}} }

func warn(check, text, cause, mend string) []Line {
	return []Line{{Check: check, State: Warn, Text: text, Cause: cause, Mend: mend}}
}

func fail(check, text, cause, mend string) []Line {
	return []Line{{Check: check, State: Fail, Text: text, Cause: cause, Mend: mend}}
}

// problemLines returns the result for p, or none if p is nil.
func problemLines(check string, p *health.Problem) []Line {
	switch {
	case p == nil:
		return nil
	case p.Failed:
		return fail(check, p.Text, p.Cause, p.Fix)
	}
	return warn(check, p.Text, p.Cause, p.Fix)
}

// overrule returns lines and problems, without the "ok" of any check that has one of those problems.
func overrule(lines, problems []Line) []Line {
	return append(slices.DeleteFunc(lines, func(l Line) bool {
		return l.State == OK && slices.ContainsFunc(problems, func(p Line) bool { return p.Check == l.Check })
	}), problems...)
}

func checkConfig(_ context.Context, p *Patient) []Line {
	if _, isUnreadable := errors.AsType[*fs.PathError](p.ConfigErr); isUnreadable {
		return fail("config", "the configuration file cannot be read", p.ConfigErr.Error(), "make it readable, or remove it")
	}
	if p.ConfigErr != nil {
		return fail("config", "the configuration has an error", p.ConfigErr.Error(), "correct the line named above; dockchain help environment lists the keys")
	}
	if p.ConfigSkipped != nil {
		return warn("config", "the configuration file cannot be read, so it is ignored", p.ConfigSkipped.Error(),
			"make the path readable, or name another file with --config")
	}
	return ok("config", "every setting is valid")
}
