package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// programTimeout limits the trial run of the program that a restart would execute.
const programTimeout = 30 * time.Second

// A restarter handles the control requests in the process of "dockchain run".
type restarter struct {
	program string          // the path that a restart executes
	running nodectl.Program // the build that runs now
	sources configSources
	named   bool // the user named the configuration file, so it must exist
	ports   portPolicy
	node    *node.Node  // the running node
	options *runOptions // and its options
}

// serve handles requests in the background, and calls stopNode when it accepts a restart. The returned function waits
// for that or for the end of ctx, and returns the client that asked for the restart, or nil.
func (r restarter) serve(ctx context.Context, stopNode func()) (wait func() *nodectl.Waiter, err error) {
	ln, err := httpapi.ListenSocket(nodectl.Path(r.node.Addresses().Socket))
	if err != nil {
		return nil, err
	}
	done := make(chan *nodectl.Waiter, 1)
	go func() {
		defer stopNode()
		done <- nodectl.Serve(ctx, ln, func(req nodectl.Request) nodectl.Response { return r.handle(ctx, req) })
	}()
	return func() *nodectl.Waiter { return <-done }, nil
}

func (r restarter) handle(ctx context.Context, req nodectl.Request) nodectl.Response {
	var err error
	switch req.Op {
	case nodectl.Describe:
		return nodectl.Response{Sources: r.sources.Sources, Program: r.running}
	case nodectl.Check, nodectl.Restart:
		if len(req.Save) > 0 {
			err = r.sources.saveEffective(ctx, req.Save)
		}
		if err == nil {
			err = r.check(ctx)
		}
	default:
		err = fmt.Errorf("unknown request %q", req.Op)
	}
	return nodectl.Response{Failure: newFailure("the node keeps running with its old settings", err)}
}

// newFailure returns err in the form for the command that waits, or nil. outcome says what became of the node.
func newFailure(outcome string, err error) *nodectl.Failure {
	if err == nil {
		return nil
	}
	return &nodectl.Failure{Message: outcome + ": " + err.Error(), Hint: hint(err), Code: exitCode(err)}
}

// check returns an error if the node would not start again, as far as that is known without stopping it.
func (r restarter) check(ctx context.Context) error {
	if _, err := os.Stat(r.sources.File); err != nil && r.named {
		return err
	}
	text, _, err := configFile{path: r.sources.File}.read()
	if err != nil && r.options.node.File != "" { // otherwise the node ignores an unreadable default file, as it did before
		return err
	}
	next, err := r.sources.resolve(text)
	if err != nil {
		return r.sources.invalid(err, text)
	}
	file, _ := decodeConfig(text) // resolve has accepted it
	moves := r.ports.plan(ctx, next.node, file, listenersOf(r.options.node))
	err = errors.Join(
		r.node.CheckRestart(ctx, mapListeners(next.node, moves.Apply)),
		writeReadyFile(r.options.readyFile, r.node.Addresses()),
	)
	if err != nil {
		return invalidSetting(errInvalidConfig, err)
	}
	return r.checkProgram(ctx, text != "")
}

// checkProgram returns an error if the installed program, which may be another version, does not run or cannot parse
// the configuration file.
func (r restarter) checkProgram(ctx context.Context, hasFile bool) error {
	ctx, cancel := context.WithTimeout(ctx, programTimeout)
	defer cancel()
	// With the real data directory, the trial would wait for a response from this process, which is busy.
	cmd := exec.CommandContext(ctx, r.program, "restart", "--dry-run", "--home", os.DevNull)
	cmd.Args[0] = os.Args[0]
	if hasFile {
		cmd.Args = append(cmd.Args, "--config", r.sources.File)
	}
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	if reason, _, _ := strings.Cut(string(out), "\n"); reason != "" {
		err = fmt.Errorf("%w: %s", err, reason)
	}
	return fmt.Errorf("trying its program %s: %w", r.program, err)
}
