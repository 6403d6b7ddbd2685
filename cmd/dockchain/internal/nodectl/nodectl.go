// Package nodectl connects commands to the process of "dockchain run". The node's API knows nothing about flags,
// variables and the configuration file, so this package has a socket of its own, which only the node's user may open.
//
// A connection carries one JSON request and one JSON response:
//
//	{"op":"restart"}
//	{"failure":{"message":"line 2: unknown key registri","hint":"…","code":2}}
//
// To restart, the process executes its program again. It thereby keeps its pid, user, arguments, directory and
// terminal. The new program inherits the connection, and responds when the node is ready or has failed. It may be a
// newer version, so fields may only be added.
package nodectl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// Values of Request.Op.
const (
	Describe = "describe" // return the process's Sources and Program
	Check    = "check"    // fail if the node would not start again
	Restart  = "restart"  // check, then restart
)

// A Request asks the process to do something.
type Request struct {
	Op string `json:"op"`
	// Save lists KEY=VALUE settings to save before a restart. The process writes them itself, so that a command run
	// with sudo leaves no files of root among the user's.
	Save []string `json:"save,omitempty"`
}

// A Response is the result of a Request.
type Response struct {
	Sources Sources  `json:"sources,omitzero"`
	Program Program  `json:"program,omitzero"`
	Failure *Failure `json:"failure,omitempty"`
}

// A Program identifies the build of dockchain that a process runs.
type Program struct {
	Version     string `json:"version"`
	Fingerprint string `json:"fingerprint"` // distinguishes builds without a version; empty if the file is unreadable
}

// Sources are the inputs from which a node takes its settings.
type Sources struct {
	File   string              `json:"file"`   // absolute path of the configuration file, which may not exist
	Loaded map[string]string   `json:"loaded"` // the file's values when the node started, by key
	Flags  map[string][]string `json:"flags"`  // values on the command line, by flag name
	Env    map[string]string   `json:"env"`    // variables that hold settings
}

// A Failure is an error of the process, with the hint and the exit code for the command.
type Failure struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
	Code    int    `json:"code"`
}

// ErrUnreachable means that no process listens on the socket, or that this user may not open it.
var ErrUnreachable = errors.New("cannot reach the node's process")

// Path returns the path of the control socket that lies beside the given API socket.
func Path(apiSocket string) string { return strings.TrimSuffix(apiSocket, ".sock") + ".ctl" }

// Call sends req to the socket at path, and waits for the response.
func Call(ctx context.Context, path string, req Request) (res Response, err error) {
	conn, err := dial(ctx, path)
	if err != nil {
		return res, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err = json.NewEncoder(conn).Encode(req); err == nil {
		err = json.NewDecoder(conn).Decode(&res)
	}
	if ctx.Err() != nil {
		return res, ctx.Err()
	}
	if err != nil {
		return res, fmt.Errorf("the node's process ended without a response: %w", err)
	}
	return res, nil
}

// maxSocketPath is a path length that fits in sockaddr_un on every system.
const maxSocketPath = 100

func dial(ctx context.Context, path string) (net.Conn, error) {
	if len(path) > maxSocketPath {
		dir, err := os.Open(filepath.Dir(path))
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		path = fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path))
	}
	return new(net.Dialer).DialContext(ctx, "unix", path)
}
