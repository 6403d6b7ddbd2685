package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/internal/retry"
)

// The CPU cost of an open web page is sampled openTimes times, for pageOpenDuration each, to filter out the node's
// occasional background work.
const (
	pageOpenDuration = 5 * time.Second
	openTimes        = 5
)

// pageRows returns the benchmark rows for the node's web page in Chromium.
func pageRows() []plannedRow {
	return []plannedRow{
		{
			name: "page/search",
			what: "page, from the last letter typed to the first result, among -entries releases that all match",
			unit: elapsed, ours: "page/search", aim: &aim{bound: 300},
		},
		{name: "page/open", what: "CPU that a node takes for a page that is open", unit: "% of a core", ours: "page/open", aim: &aim{bound: 1}, digits: 2},
	}
}

func (r *rig) page(ctx context.Context, s series) (err error) {
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		return fmt.Errorf("%w; choose rows with -run", err)
	}
	const name = "page"
	home := filepath.Join(r.dir, name)
	if err := r.prefillReleases(ctx, home); err != nil {
		return err
	}
	n, err := r.startNode(ctx, name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.stopNode(n), os.RemoveAll(home)) }()
	if err := await(ctx, n.process, func() (bool, error) {
		st, err := n.Status(ctx)
		return st.Releases >= r.entries, err
	}); err != nil {
		return n.failure(err)
	}
	browser, cancel := chromedp.NewExecAllocator(ctx, append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(chromium), chromedp.NoSandbox)...)
	defer cancel()
	tab, cancel := chromedp.NewContext(browser)
	defer cancel()
	wait := true
	for range r.rounds {
		closed, err := n.idleCPUPercent(ctx)
		if err != nil {
			return err
		}
		link, err := n.PageLink(ctx)
		if err != nil {
			return err
		}
		if err := chromedp.Do(tab, chromedp.Navigate(link.URL)); err != nil {
			return err
		}
		took, err := chromedp.Run(tab, chromedp.Evaluate[float64](typeAndWait, func(p *runtime.EvaluateParams) { p.AwaitPromise = &wait }))
		if err != nil {
			return err
		}
		s.add("page/search", took)
		open, err := n.idleCPUPercent(ctx)
		if err != nil {
			return err
		}
		s.add("page/open", max(open-closed, 0))
		if err := chromedp.Do(tab, chromedp.Navigate("about:blank")); err != nil {
			return err
		}
	}
	return nil
}

// idleCPUPercent waits until the node's background indexing has calmed down, and returns its median idle CPU usage in
// percent of a core.
func (n *nodeProcess) idleCPUPercent(ctx context.Context) (float64, error) {
	for calm := 0; calm < 3; calm++ {
		took, err := n.cpuPercent(ctx, 2*time.Second)
		if err != nil {
			return 0, err
		}
		if took > 4 {
			calm = 0
		}
	}
	all := make([]float64, openTimes)
	for i := range all {
		took, err := n.cpuPercent(ctx, pageOpenDuration)
		if err != nil {
			return 0, err
		}
		all[i] = took
	}
	slices.Sort(all)
	return all[openTimes/2], nil
}

// cpuPercent returns the node's CPU usage over the given duration, in percent of a core.
func (n *nodeProcess) cpuPercent(ctx context.Context, while time.Duration) (float64, error) {
	before, err := n.cpu()
	if err != nil {
		return 0, err
	}
	if !retry.Sleep(ctx, while) {
		return 0, ctx.Err()
	}
	after, err := n.cpu()
	return 100 * (after - before) / while.Seconds(), err
}

// typeAndWait is JavaScript that types a search term into the page and returns the milliseconds until a result
// appears.
const typeAndWait = `(async () => {
	const until = async f => { while (!f()) await new Promise(r => setTimeout(r, 1)); };
	await until(() => document.querySelector(".answers"));
	location.hash = "#/images";
	await until(() => document.querySelector(".rows .open"));
	const words = document.querySelector("#words");
	document.querySelector(".rows").replaceChildren();
	const began = performance.now();
	words.value = "app";
	words.dispatchEvent(new Event("input"));
	await until(() => document.querySelector(".rows .open"));
	return performance.now() - began;
})()`
