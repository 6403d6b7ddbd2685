package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/node/api"
)

// "dockchain run --detach" is for users without the packaged systemd service. It starts "dockchain run" as a child
// process, which logs to node.log in the data directory and writes its addresses to a pipe when it is ready. If the
// child fails first, it writes its error there, because the log's disk may be full.

// readyPipeEnv is the environment variable that marks the background process of "dockchain run --detach". readyFD is
// the file descriptor, the first after stderr, on which that process tells its parent that the node has started.
const (
	readyPipeEnv = "DOCKCHAIN_READY_PIPE"
	readyFD      = 3
	noReadyPipe  = "none" // the value of readyPipeEnv after a restart
)

// A startReport is what the background process writes to the pipe.
type startReport struct {
	api.Addresses
	Failure *nodectl.Failure `json:"failure,omitempty"`
}

// runDetached starts the node in the background and returns when it is ready. A node that is already running counts as
// success, if it can use the command's invitation.
func runDetached(ctx context.Context, g *global, o *runOptions) error {
	if g.useService && g.service.running(ctx) {
		return errServiceRunning
	}
	g.warnMissingUnits(g.runSources().missingUnits(g.file))
	if err := errors.Join(o.complete(g), g.rejectForeignDataDir()); err != nil {
		return err
	}
	addresses, runs := g.runningAddresses(ctx)
	if !runs {
		var err error
		if addresses, err = startDetached(ctx, g, g.args); err != nil {
			if addresses, runs = g.runningAddresses(ctx); !runs { // another command may have started it first
				return err
			}
		}
	}
	if runs {
		err := g.withAnyNode(ctx, func(c *api.Client) error { return g.adoptRunningNode(ctx, c, o.node) })
		if err != nil {
			return err
		}
	}
	if err := g.ui.print(g.readyView(ctx, addresses)); err != nil {
		return err
	}
	g.noteMovedPorts()
	if runs {
		g.ui.note("A node is already running with this data directory. Its settings did not change.")
		g.warnIgnoredSettings(ctx)
	} else {
		g.warnCertificates(g.runSources(), g.file)
		g.ui.note("The node runs in the background. Log: %s", logPath(g.home))
		g.noteGateway(o.node.PublishPushes)
	}
	g.noteNetwork()
	g.ui.note("To stop it: %s", g.stopCommand())
	return g.printWebHint()
}

// warnIgnoredSettings warns if this command's flags, variables or file differ from those of the running node.
func (g *global) warnIgnoredSettings(ctx context.Context) {
	n, wanted := g.nodeState(ctx), g.runSources()
	var changes []configChange
	var names []string
	for _, k := range n.keys {
		by, v := wanted.override(k), wanted.value(g.file, k).Value
		isAdopted := k.flagName() == "invitation" || k.flagName() == "network" // see adoptRunningNode
		needsRestart := !k.isForCommands() && !isAdopted
		if by != "" && needsRestart && !slices.Equal(valueWords(v), valueWords(n.value(n.file, k).Value)) {
			changes, names = append(changes, configChange{k, v}), append(names, by)
		}
	}
	if len(changes) > 0 {
		g.warn("%s had no effect. To apply: %s", strings.Join(names, ", "), n.howToApply(changes))
	}
	if g.configSet && wanted.File != n.File {
		g.warn("--config had no effect: the node reads %s, even after dockchain restart. Stop it first.", n.File)
	}
	g.notePending(n.configSources, n.file)
}

// runningAddresses returns the addresses of the node that runs with this data directory. runs is false if no node
// responds.
func (g *global) runningAddresses(ctx context.Context) (a api.Addresses, runs bool) {
	err := g.withAnyNode(ctx, func(c *api.Client) error {
		s, err := c.Status(ctx)
		a = s.Addresses
		return err
	})
	return a, err == nil
}

// stopCommand returns the command line that stops this data directory's node.
func (g *global) stopCommand() string {
	if !g.homeSet {
		return "dockchain stop"
	}
	return "dockchain stop --home " + g.home
}

// startDetached runs the command line args as the background node, and waits until it reports its addresses or exits.
func startDetached(ctx context.Context, g *global, args []string) (a api.Addresses, err error) {
	_, missing := os.Stat(g.home)
	if err := os.MkdirAll(g.home, 0o700); err != nil {
		return a, fmt.Errorf("creating the data directory: %w", err)
	}
	log, err := os.OpenFile(logPath(g.home), os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		return a, fmt.Errorf("opening the node's log: %w", g.wrapOwnerError(err))
	}
	defer log.Close()
	before, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return a, fmt.Errorf("opening the node's log: %w", err)
	}
	ready, child, err := startProcess(args, log)
	if err != nil {
		return a, fmt.Errorf("starting the node: %w", err)
	}
	defer ready.Close()
	defer context.AfterFunc(ctx, func() { _ = child.Process.Signal(syscall.SIGTERM) })() // the child does not receive Ctrl-C
	told, err := io.ReadAll(ready)
	var report startReport
	if err == nil && len(told) > 0 {
		if err := json.Unmarshal(told, &report); err != nil || report.Failure == nil {
			return report.Addresses, err
		}
	}
	ended := child.Wait()
	if ctx.Err() != nil {
		return a, ctx.Err()
	}
	why := exitErrorFromLog(log, before, report.Failure, errors.Join(err, ended))
	if errors.Is(missing, fs.ErrNotExist) { // remove a new directory that holds only the log
		if entries, err := os.ReadDir(g.home); err == nil && len(entries) == 1 {
			_ = os.RemoveAll(g.home)
		}
	}
	return a, why
}

// startProcess runs this program with args in a background process, without --detach. It returns a pipe on
// which the child reports that the node has started. The child inherits only that pipe and log, so that it does not
// hold the caller's pipes or locks open.
func startProcess(args []string, log *os.File) (ready *os.File, child *exec.Cmd, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	ready, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer w.Close()
	if n := len(args); args[n-1] == "--" {
		args = args[:n-1]
	}
	child = exec.Command(program, append(args[:len(args):len(args)], "--detach=false")...)
	child.Env = append(os.Environ(), readyPipeEnv+"="+strconv.Itoa(readyFD))
	child.Args[0] = os.Args[0]
	child.Stderr, child.ExtraFiles, child.SysProcAttr = log, []*os.File{w}, newSessionAttr()
	closeOnExecInherited()
	if err := child.Start(); err != nil {
		return nil, nil, errors.Join(err, ready.Close())
	}
	return ready, child, nil
}

// nodeExitError is an error reported by the node, such as a startup failure, with its hint and exit code.
type nodeExitError struct {
	message, hint string
	code          int
}

func (e *nodeExitError) Error() string { return e.message }

// exitErrorFromLog explains why the background node failed to start, using the message and hint that it wrote to log.
// The from argument is the byte offset where its output begins. cause, the error from waiting for the process,
// supplies the exit code. reported, if not nil, stands in for what the log lacks.
func exitErrorFromLog(log *os.File, from int64, reported *nodectl.Failure, cause error) error {
	e := &nodeExitError{message: "the node did not start: " + fmt.Sprint(cause), hint: "see its log: " + log.Name(), code: 1}
	if reported != nil {
		e.message, e.hint = reported.Message, cmp.Or(reported.Hint, e.hint)
	}
	var exit *exec.ExitError
	if errors.As(cause, &exit) && exit.ExitCode() > 0 {
		e.code = exit.ExitCode()
	}
	b, err := io.ReadAll(io.LimitReader(io.NewSectionReader(log, from, maxLogSize), maxLogSize))
	if err != nil {
		return errors.Join(e, err)
	}
	for line := range bytes.Lines(b) {
		text, ours := strings.CutPrefix(strings.TrimSpace(string(line)), "dockchain: ")
		next, hint := strings.CutPrefix(text, "hint: ")
		switch {
		case hint:
			e.hint = next
		case ours:
			e.message = text
		}
	}
	return e
}

func logPath(home string) string { return filepath.Join(home, "node.log") }

// initDetached sets up log rotation in the background process of "run --detach", and returns the pipe on which that
// process tells its parent that it is ready. In any other process, and after a restart, it returns nil.
func (g *global) initDetached() (*os.File, error) {
	pipe := os.Getenv(readyPipeEnv)
	if pipe != strconv.Itoa(readyFD) && pipe != noReadyPipe {
		return nil, nil
	}
	if err := os.Unsetenv(readyPipeEnv); err != nil { // subprocesses must not inherit it
		return nil, err
	}
	log, err := newRotatingLog(os.Stderr, logPath(g.home)+".1", maxLogSize)
	if err != nil {
		return nil, err
	}
	g.ui.err = log
	if pipe == noReadyPipe {
		return nil, nil
	}
	syscall.CloseOnExec(readyFD)
	return os.NewFile(readyFD, "ready pipe"), nil
}

// notifyFailure tells the parent process of "run --detach" why the node did not start. It does nothing if pipe or err
// is nil.
func notifyFailure(pipe *os.File, err error) {
	if pipe != nil && err != nil { // after notifyReady, the pipe is closed
		_ = json.NewEncoder(pipe).Encode(startReport{Failure: newFailure("the node did not start", err)})
	}
}

// notifyReady tells the parent process of "run --detach" that the node has started, by writing the node's addresses to
// pipe and closing it. It does nothing if pipe is nil.
func notifyReady(pipe *os.File, a api.Addresses) error {
	if pipe == nil {
		return nil
	}
	if err := errors.Join(json.NewEncoder(pipe).Encode(a), pipe.Close()); err != nil && !errors.Is(err, syscall.EPIPE) {
		return fmt.Errorf("reporting that the node is ready: %w", err)
	}
	return nil
}
