// Package doctor looks for what is wrong with a node and its surroundings: each
// line says what is the matter, why, and the command that mends it. It changes
// nothing.
package doctor

import (
	"cmp"
	"context"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
)

// States of a line.
const (
	OK   = "ok"
	Warn = "warn" // works, and not as well as it could
	Fail = "fail"
)

// Line is what one check found.
type Line struct {
	Check string `json:"check"`
	State string `json:"state"`
	Text  string `json:"text"`
	Cause string `json:"cause,omitempty"`
	Mend  string `json:"mend,omitempty"` // a command, or what to do
	Tip   string `json:"tip,omitempty"`  // how something that is well could be better
}

// Node is what is asked of a node that runs, or of its data opened without one.
type Node interface {
	Status(context.Context) (api.Status, error)
	Author(ctx context.Context, name string) (api.AuthorStatus, error)
	Peers(context.Context) ([]api.PeerStatus, error)
	Clock(context.Context) (api.ClockStatus, error)
	ExplainPolicy(context.Context, api.PolicyRequest) (api.PolicyStatus, error)
}

// Engine is the Docker Engine.
type Engine interface {
	Version(context.Context) (string, error)
	Mirrors(context.Context) ([]string, error)
	Close() error
}

// Client is a program that was set up to ask a node first.
type Client struct {
	Name string
	Node string // host:port
	Undo string // the command that makes it stop
	// Only is the command that makes it ask nobody else; "": it does not, or Patient.Bypasses says so.
	Only string
}

// Patient is what is looked at.
type Patient struct {
	Home string // the data directory
	// Closed tells that its files are not for this user to read, as those of a service.
	Closed bool
	// Start is the command that starts the node. Default dockchain run.
	Start string
	// Listeners are the addresses that the node is told to listen on, by name.
	Listeners map[string]string
	// Policy is the file of the policy of witnesses; empty: none.
	Policy string
	// ConfigErr is what is wrong with configuration file and environment.
	ConfigErr error
	// ConfigSkipped is why the default configuration file could not be read, or nil.
	ConfigSkipped error

	// Node is nil where the data cannot be opened, with OpenErr, or is not there.
	Node    Node
	Running bool
	OpenErr error
	// Notes are what was logged while the data was opened.
	Notes []string

	// Samples is how many blobs are hashed.
	Samples int
	// OpenEngine opens the Docker Engine.
	OpenEngine func(context.Context) (Engine, error)
	// Installed reports whether this machine has a program. Nil: it is not known.
	Installed func(program string) bool
	// StartsEarly says that podman was set up to start images early.
	StartsEarly bool
	// Clients are programs that were set up to ask a node first.
	Clients []Client
	// Bypasses are the clients that can get images which the node refuses.
	Bypasses []setup.Bypass
	// Room tells the bytes and files that still fit on the disk of a directory.
	Room func(dir string) (bytes, files uint64, err error)
	// LookUp finds the addresses of a host. Default: that of the system.
	LookUp func(ctx context.Context, host string) ([]string, error)
	// Now is the clock.
	Now func() time.Time
	// InContainer reports whether the program runs in a container. Nil means node.InContainer.
	InContainer func() bool
}

// Examine runs every check.
func Examine(ctx context.Context, p *Patient) []Line {
	var lines []Line
	for _, check := range []func(context.Context, *Patient) []Line{
		checkConfig, checkData, checkDisk, checkStore, checkBlobs, checkRevoked, checkKeys, checkAuthor, checkNames, checkGuests, checkDates, checkReaders, checkMembers, checkWitnesses,
		checkPorts, checkRegistry, checkPeers, checkSite, checkRateLimits, checkClock, checkDocker, checkLoads, checkMounts, checkClients,
	} {
		lines = append(lines, check(ctx, p)...)
	}
	return lines
}

func (p *Patient) startHint() string { return cmp.Or(p.Start, "dockchain run") }

func ok(check, text string) []Line { return []Line{{Check: check, State: OK, Text: text}} }

func warn(check, text, cause, mend string) []Line {
	return []Line{{Check: check, State: Warn, Text: text, Cause: cause, Mend: mend}}
}

func fail(check, text, cause, mend string) []Line {
	return []Line{{Check: check, State: Fail, Text: text, Cause: cause, Mend: mend}}
}

func checkConfig(_ context.Context, p *Patient) []Line {
	if p.ConfigErr != nil {
		return fail("config", "the configuration has an error", p.ConfigErr.Error(), "correct the line named above; dockchain help environment lists the keys")
	}
	if p.ConfigSkipped != nil {
		return warn("config", "the configuration file cannot be read, so it is ignored", p.ConfigSkipped.Error(),
			"make the path readable, or name another file with --config")
	}
	return ok("config", "every setting is valid")
}
