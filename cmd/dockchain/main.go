// Command dockchain is a peer-to-peer cache and registry for container images, in one program.
//
// "dockchain run" runs a node; the other commands talk to it over its unix socket. Data goes to stdout and everything
// else to stderr. An error is one line, "dockchain: …", optionally followed by "dockchain: hint: …". "dockchain help
// exit-codes" lists the exit codes.
package main

// TestPages generates the command, configuration and API references in docs/.
//go:generate go test -run ^TestPages$ . -update

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	_ "github.com/dockchains/dockchain/cmd/dockchain/internal/start" // delays the first GC
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/trust/archive"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	os.Exit(execute(ctx, os.Args[1:], newUI(os.Stdout, os.Stderr), os.LookupEnv))
}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, args []string, ui *ui, env func(string) (string, bool)) int {
	if err := rejectSecretInArgs(args); err != nil {
		ui.fail(err)
		return exitCode(err)
	}
	g := &global{args: args, ui: ui, env: env, service: packagedService()}
	root := newRootCommand(g)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if failed := g.cleanUp(); failed != nil {
		g.warn("%s", oneLine(failed.Error()))
	}
	ui.stopSpinner()
	if err == nil {
		return 0
	}
	if !g.started { // the command line did not parse
		cmd = unknownCommandParent(cmd, err)
		err = &usageError{err: explainFlagLookalike(cmd, args, unexpectedArgError(cmd, err)), command: cmd.CommandPath()}
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = errInterrupted
	}
	ui.fail(err)
	if !g.started {
		if more := g.suggestUsage(cmd, err); more != "" {
			ui.note("dockchain: %s", more)
		}
	}
	var permanent permanentError
	if ((!g.started && g.commands[cmd].runsNode) || errors.As(err, &permanent)) && g.isService() {
		return exitPermanent
	}
	return exitCode(err)
}

// Errors that any command may return.
var (
	errInterrupted = errors.New("interrupted")
	errPartial     = errors.New("not everything succeeded")
)

// usageError reports an invalid command line. It maps to exit code 2.
type usageError struct {
	err     error
	command string // the misused command, such as "dockchain publish", for the hint
}

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

// exitCode maps an error to the process exit code.
func exitCode(err error) int {
	var usage *usageError
	is := func(target error) bool { return errors.Is(err, target) }
	var ended *nodeExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &ended):
		return ended.code
	case is(errInterrupted):
		return 130
	case errors.As(err, &usage), is(setup.ErrBadAddress), is(errAmbiguousName):
		return 2
	case is(errPartial), is(errAtRisk), is(errUnwitnessedJournal), is(errOnlyLogs):
		return 3
	case is(errBadProof), is(trustpolicy.ErrOtherImage), is(errNoAttachedProof), is(api.ErrNoProof), is(errNoQuorum),
		is(errBadImages), is(errChangedJournal), is(api.ErrBadJournalProof):
		return 12
	case is(archive.ErrTooFew), is(backup.ErrDamaged), is(errDifferent):
		return 12
	case is(setup.ErrNothing):
		return 10
	case is(errUnknownAuthor), is(errStopService), is(setup.ErrNotAllowed), is(backup.ErrPassphrase), is(datadir.ErrHasData):
		return 4
	}
	if code, _, known := api.Advice(err); known {
		return code
	}
	return 1
}
