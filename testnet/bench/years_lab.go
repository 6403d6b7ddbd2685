package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/testnet/netns"
)

// How long a node must be calm before its work counts as done.
const calmAfterStart, calmAfterCommand = 8 * time.Second, 2 * time.Second

// calmTimeout limits the wait for a node to become calm. It includes the indexing of the largest history.
const calmTimeout = 15 * time.Minute

var errNeverCalm = fmt.Errorf("the node is still busy after %v without requests", calmTimeout)

// A yearsLab is a simulated internet with a server for one history. It runs no commands after its first error.
type yearsLab struct {
	rig     rig // its binary is the measured program
	history history
	dir     string
	net     *netns.Lab
	server  *netns.Place // the first machine, whose address is the same in every lab
	samples series
	err     error
}

// A commandResult is what a command has printed and used.
type commandResult struct {
	output string
	cpu    float64 // in seconds
	peak   int64   // resident bytes
}

func (r *rig) inYearsLab(binary string, h history, use func(*yearsLab) error) (err error) {
	l := &yearsLab{rig: *r, history: h, dir: filepath.Join(r.dir, "years"), samples: series{}}
	l.rig.binary = binary
	if l.net, err = netns.New(); err != nil {
		return err
	}
	defer func() { err = errors.Join(cmp.Or(l.err, err), l.net.Close(), os.RemoveAll(l.dir)) }()
	if l.server, err = l.net.Public(netns.Link{}); err != nil {
		return err
	}
	l.check(writeTree(l.dir, map[string][]byte{"resolv.conf": nil}))
	return use(l)
}

func (l *yearsLab) check(err error) { l.err = cmp.Or(l.err, err) }

func (l *yearsLab) stop(n *nodeProcess) { l.check(l.rig.stopNode(n)) }

// newMachine returns a machine that has had no traffic, or the server after an error.
func (l *yearsLab) newMachine() *netns.Place {
	at, err := l.net.Public(netns.Link{})
	l.check(err)
	return cmp.Or(at, l.server)
}

func (l *yearsLab) tempDir() string {
	dir, err := os.MkdirTemp(l.dir, "")
	l.check(err)
	return cmp.Or(dir, l.dir)
}

// run runs a command with an empty home directory.
func (l *yearsLab) run(ctx context.Context, at *netns.Place, args ...string) (res commandResult) {
	if l.err != nil {
		return res
	}
	line, home := append(at.WithinResolving(filepath.Join(l.dir, "resolv.conf")), args...), l.tempDir()
	var stdout, stderr strings.Builder
	p := &process{cmd: exec.CommandContext(ctx, line[0], line[1:]...)}
	p.cmd.Env = append(l.rig.nodeEnv(home), "TMPDIR="+home, "DOCKER_HOST=unix://"+filepath.Join(home, "none"))
	p.cmd.Stdout, p.cmd.Stderr = &stdout, &stderr
	if l.err = p.cmd.Start(); l.err != nil {
		return res
	}
	running, ended := context.WithCancel(ctx)
	var polling sync.WaitGroup
	polling.Go(func() {
		for retry.Sleep(running, 3*time.Millisecond) { // process.watch is too slow for such short commands
			peak, _ := p.statusBytes("VmHWM") // 0 once it has exited
			res.peak = max(res.peak, peak)
		}
	})
	if err := p.cmd.Wait(); err != nil {
		l.err = fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	ended()
	polling.Wait()
	res.output, res.cpu = strings.TrimSpace(stdout.String()), p.total()
	return res
}

// dockchain runs a command for the node in home.
func (l *yearsLab) dockchain(ctx context.Context, at *netns.Place, home string, args ...string) commandResult {
	return l.run(ctx, at, append([]string{l.rig.binary, "--home", filepath.Join(home, "data")}, args...)...)
}

// publish runs the job of c, which prints JSON.
func (l *yearsLab) publish(ctx context.Context, at *netns.Place, c commit) commandResult {
	layout := l.tempDir()
	l.check(c.writeLayout(layout))
	args := []string{
		"env", "DOCKCHAIN_CI_KEY=" + l.history.keyFile(),
		l.rig.binary, "publish", "oci:" + layout + ":" + c.image.tags[0], "-o", "json",
	}
	for _, tag := range c.image.tags {
		args = append(args, "--as", "me/"+c.repo+":"+tag)
	}
	return l.run(ctx, at, args...)
}

// warmUp lets the keeper in home index or migrate its data, and stops it again.
func (l *yearsLab) warmUp(ctx context.Context, home string) error {
	l.check(postponeScrub(filepath.Join(home, "data")))
	keeper, err := l.rig.runIsolated(ctx, l.server, home)
	if err != nil {
		return err
	}
	defer l.stop(keeper)
	l.settledCPU(ctx, keeper.process, calmAfterStart)
	return l.err
}

func (l *yearsLab) cpuOf(p *process) float64 {
	used, err := p.cpu()
	l.check(err)
	return used
}

// settledCPU returns the CPU seconds of p once it has been calm for that long, so that deferred work counts. Calm means
// that it pauses every second or two. An average would not do: a keeper's periodic work can grow with its images.
func (l *yearsLab) settledCPU(ctx context.Context, p *process, calm time.Duration) float64 {
	const pause, maxShare, maxBurst = 250 * time.Millisecond, 0.01, 2 * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, calmTimeout, errNeverCalm)
	defer cancel()
	used, calmSince, paused := l.cpuOf(p), time.Now(), time.Now()
	for l.err == nil && paused.Sub(calmSince) < calm && retry.Sleep(ctx, pause) {
		before := used
		if used = l.cpuOf(p); used-before > maxShare*pause.Seconds() {
			continue
		}
		if time.Since(paused) > maxBurst {
			calmSince = time.Now()
		}
		paused = time.Now()
	}
	l.check(context.Cause(ctx))
	return used
}

func (l *yearsLab) peakOf(p *process) int64 {
	peak, err := p.statusBytes("VmHWM")
	l.check(err)
	return peak
}

// record adds the samples of a client, which was alone on its machine. It returns the traffic in bytes.
func (l *yearsLab) record(name string, at *netns.Place, used commandResult) float64 {
	traffic, err := at.Traffic()
	l.check(err)
	l.samples.add(name+"-bytes", float64(traffic)/1e3)
	l.samples.add(name+"-cpu", used.cpu*1e3)
	l.samples.add(name+"-memory", float64(used.peak)/1e6)
	return float64(traffic)
}

// watchAnonymous polls the resident memory of p without its mapped files, which the kernel can drop at any time. stop
// returns the peak in bytes.
func watchAnonymous(ctx context.Context, p *process) (stop func() int64) {
	ctx, cancel := context.WithCancel(ctx)
	var peak int64
	var polling sync.WaitGroup
	polling.Go(func() {
		for retry.Sleep(ctx, 50*time.Millisecond) {
			now, _ := p.statusBytes("RssAnon") // 0 once it has exited
			peak = max(peak, now)
		}
	})
	return func() int64 {
		cancel()
		polling.Wait()
		return peak
	}
}
