package tool

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A Client is a command-line program, with the arguments and environment that all its calls share.
type Client struct {
	T    *testing.T
	Path string
	Args []string // passed before each call's own arguments
	Env  []string
}

// New returns a Client for an installed program. The test fails if it is missing.
func New(t *testing.T, name string, args ...string) Client {
	t.Helper()
	return Client{T: t, Path: testenv.Program(t, name), Args: args}
}

// Build compiles pkg, a tool dependency of the module testnet/clients, and returns a Client that runs it. name
// identifies the tool if the build fails.
func Build(t *testing.T, name, pkg string) Client {
	t.Helper()
	return BuildIn(t, "testnet/clients", name, pkg)
}

// BuildIn is [Build] for a tool dependency of the module in dir, which is relative to the repository's root.
func BuildIn(t *testing.T, dir, name, pkg string) Client {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "tool", "-n", pkg) // prints the binary's path in the build cache
	cmd.Dir, cmd.Env = testenv.ModulePath(dir), append(os.Environ(), "CGO_ENABLED=0")
	var said bytes.Buffer
	cmd.Stderr = &said
	path, err := cmd.Output()
	if err != nil {
		t.Fatalf("building %s: %v\n%s", name, err, said.Bytes())
	}
	return Client{T: t, Path: strings.TrimSpace(string(path))}
}

// Try runs the program with args and returns its combined stdout and stderr. An error does not fail the test.
func (c Client) Try(args ...string) (string, error) {
	ctx, cancel := testnet.Deadline(c.T)
	defer cancel()
	return c.Run(ctx, args...)
}

// Run runs the program with args and returns its stdout and stderr. It kills the program when ctx is done.
func (c Client) Run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.Path, append(append([]string{}, c.Args...), args...)...)
	cmd.Env = append(os.Environ(), c.Env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// Must runs the program with args and returns its output. It fails the test if the program fails.
func (c Client) Must(args ...string) string {
	c.T.Helper()
	out, err := c.Try(args...)
	if err != nil {
		c.T.Fatalf("%s %s: %v\n%s", filepath.Base(c.Path), strings.Join(args, " "), err, out)
	}
	return out
}
