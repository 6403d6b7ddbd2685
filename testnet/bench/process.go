package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A process is a child process of the benchmark. Its output goes to a log file, which is shown only on failure.
type process struct {
	cmd   *exec.Cmd
	log   string
	ended chan struct{} // closed when the process has exited
	err   error         // result of Wait; valid once ended is closed
	peak  int64         // peak resident bytes; valid once ended is closed
}

// startProcessAt starts a process in the network namespace of the given endpoint.
func startProcessAt(ctx context.Context, at endpoint, log string, env []string, name string, args ...string) (*process, error) {
	if len(at.exec) > 0 {
		args = slices.Concat(at.exec[1:], []string{name}, args)
		name = at.exec[0]
	}
	return startProcess(ctx, log, env, name, args...)
}

func startProcess(ctx context.Context, log string, env []string, name string, args ...string) (*process, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = env
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return startCommand(cmd, log)
}

// startCommand starts cmd with its output going to the file log.
func startCommand(cmd *exec.Cmd, log string) (*process, error) {
	f, err := os.Create(log)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	p := &process{cmd: cmd, log: log, ended: make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr = f, f
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	go p.watch()
	return p, nil
}

// watch polls the peak memory of the process until it exits. The peak that wait4 reports is unusable, because it
// includes the parent's memory at the time of the fork.
func (p *process) watch() {
	quit, polled := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(polled)
		tick := time.NewTicker(50 * time.Millisecond) // faster polling would take CPU from large swarms
		defer tick.Stop()
		for {
			if n, err := p.statusBytes("VmHWM"); err == nil {
				p.peak = max(p.peak, n)
			}
			select {
			case <-tick.C:
			case <-quit:
				return
			}
		}
	}()
	p.err = p.cmd.Wait()
	close(quit)
	<-polled
	close(p.ended)
}

// wait waits for the process to exit. If it failed, the error includes the end of its log.
func (p *process) wait(ctx context.Context) error {
	select {
	case <-p.ended:
	case <-ctx.Done():
		return ctx.Err()
	}
	if p.err != nil {
		return p.failure(p.err)
	}
	return nil
}

// stop sends SIGTERM and waits for the process to exit, killing it after 20 seconds.
func (p *process) stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.ended:
	case <-time.After(20 * time.Second):
		_ = p.cmd.Process.Kill()
		<-p.ended
	}
}

// pause suspends the process with SIGSTOP until resume is called.
func (p *process) pause() { _ = p.cmd.Process.Signal(syscall.SIGSTOP) }

func (p *process) resume() { _ = p.cmd.Process.Signal(syscall.SIGCONT) }

// kill sends SIGKILL and waits for the process to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.ended
}

// failure wraps err with the last lines of the process's log.
func (p *process) failure(err error) error {
	b, rerr := os.ReadFile(p.log)
	if rerr != nil {
		return errors.Join(err, rerr)
	}
	lines := bytes.Split(bytes.TrimSpace(b), []byte("\n"))
	last := bytes.Join(lines[max(0, len(lines)-8):], []byte("\n"))
	return fmt.Errorf("%s: %w\n%s", filepath.Base(p.cmd.Path), err, last)
}

// total is the CPU time of a process that has ended, in seconds.
func (p *process) total() float64 {
	s := p.cmd.ProcessState
	return (s.UserTime() + s.SystemTime()).Seconds()
}

// cpu is the CPU time so far, user and system, in seconds.
func (p *process) cpu() (float64, error) {
	var t unix.Timespec
	err := unix.ClockGettime(int32(^p.cmd.Process.Pid<<3|2), &t) // the clock of clock_getcpuclockid(3)
	return time.Duration(t.Nano()).Seconds(), err
}

// ownProcess returns the benchmark's own process, for reading its usage of memory and CPU.
func ownProcess() *process { return &process{cmd: &exec.Cmd{Process: &os.Process{Pid: os.Getpid()}}} }

// statusBytes returns a field of /proc/PID/status in bytes, such as VmRSS (resident memory) or VmHWM (its peak).
func (p *process) statusBytes(field string) (int64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(b)) {
		if rest, ok := strings.CutPrefix(line, field+":"); ok {
			kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
			return kib << 10, err
		}
	}
	return 0, fmt.Errorf("/proc/%d/status has no %s", p.cmd.Process.Pid, field)
}

// await polls cond until it returns true or an error. It fails if p exits first.
func await(ctx context.Context, p *process, cond func() (bool, error)) error {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		if ok, err := cond(); ok || err != nil {
			return err
		}
		select {
		case <-p.ended:
			return p.failure(errors.New("ended before it was ready"))
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}
