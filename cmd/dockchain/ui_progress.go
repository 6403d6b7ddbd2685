package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// progress shows how a transfer goes: bars on a terminal, plain lines elsewhere, and nothing if
// the output is for a program. Call the returned stop before you print anything else.
func (u *ui) progress() (show func(api.Progress), stop func()) { return u.progressWithWait(nil) }

// progressWithWait is like ui.progress, but on a terminal it shows a status message until there are bytes to count.
// The parameter named first supplies that message. If it is nil, the name of the current step is shown.
func (u *ui) progressWithWait(first waitMessage) (show func(api.Progress), stop func()) {
	u.stopSpinner()
	switch {
	case u.format == formatJSON || u.format == formatJSONL:
		return func(api.Progress) {}, func() {}
	case u.terminal:
		b := newProgressBars(u.err, u.progressDelay)
		b.layers, b.image.now = u.layers, u.now
		b.first = first
		if first != nil {
			b.showWait(first)
		}
		return withWarnings(b.container, b.show), b.stop
	}
	p := &plainProgress{w: u.err, now: u.now, steps: map[string]*stepTotal{}}
	return withWarnings(u.err, p.show), func() {}
}

// withWarnings wraps show so that it also prints each new warning to w.
func withWarnings(w io.Writer, show func(api.Progress)) func(api.Progress) {
	var mu sync.Mutex
	printed := map[string]bool{}
	return func(p api.Progress) {
		mu.Lock()
		defer mu.Unlock()
		show(p)
		if p.Warning != "" && !printed[p.Warning] {
			printed[p.Warning] = true
			fmt.Fprintln(w, "dockchain: warning:", sanitize(p.Warning))
		}
	}
}

// maxBars is the number of progress bars at which finished bars are removed from the screen.
const maxBars = 16

// progressBars shows terminal progress: one bar for the whole image, or one per layer with --layers.
type progressBars struct {
	container *mpb.Progress
	first     waitMessage
	layers    bool
	image     imageBar

	mu      sync.Mutex
	bars    map[string]*progressBar // the progress bar of each layer or other transferred item; guarded by mu
	waitBar *mpb.Bar                // guarded by mu; spinner for a step of unknown size, or nil
}

type progressBar struct {
	*mpb.Bar
	mu   sync.Mutex
	last api.Progress // the latest progress report for this bar; guarded by mu
}

// newProgressBars returns bars that start drawing only after the given delay, so that fast operations print nothing.
func newProgressBars(w io.Writer, after time.Duration) *progressBars {
	options := []mpb.ContainerOption{mpb.WithOutput(w), mpb.WithRefreshRate(120 * time.Millisecond), mpb.WithAutoRefresh()}
	if after > 0 {
		begin := make(chan struct{})
		time.AfterFunc(after, func() { close(begin) })
		options = append(options, mpb.WithRenderDelay(begin))
	}
	return &progressBars{container: mpb.New(options...), bars: map[string]*progressBar{}, image: imageBar{steps: map[string]*stepTotal{}}}
}

func (b *progressBars) show(p api.Progress) {
	if p.Done == 0 && p.Total <= 0 {
		if b.image.hideIfDone(false) && (b.first == nil || (p.Step != "find" && p.Step != "import")) {
			b.showWait(elapsedMessage(stepWaitMessage(p)))
		}
		return
	}
	if !b.layers {
		b.showImage(p)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hideWait()
	key := p.Step + " " + p.Item
	it, ok := b.bars[key]
	if !ok {
		if len(b.bars) >= maxBars {
			b.dropFinished()
		}
		it = b.add(p)
		b.bars[key] = it
	}
	it.mu.Lock()
	it.last = p
	it.mu.Unlock()
	if p.Total > 0 {
		it.SetTotal(p.Total, false)
		it.SetCurrent(p.Done)
		if p.Done >= p.Total {
			it.SetTotal(p.Total, true)
		}
	}
}

// dropFinished takes finished bars off the screen.
func (b *progressBars) dropFinished() {
	for key, it := range b.bars {
		if it.finished() {
			it.Abort(true)
			delete(b.bars, key)
		}
	}
}

func (b *progressBars) add(p api.Progress) *progressBar {
	it := &progressBar{last: p}
	read := func(f func(api.Progress) string) decor.Decorator {
		return decor.Any(func(decor.Statistics) string {
			it.mu.Lock()
			defer it.mu.Unlock()
			return f(it.last)
		}, decor.WCSyncSpaceR)
	}
	it.Bar = b.container.AddBar(0, // mpb allows SetTotal only on bars created with total 0
		mpb.BarWidth(20), mpb.BarRemoveOnComplete(),
		mpb.PrependDecorators(read(func(p api.Progress) string { return sanitize(p.Step + " " + shortItem(p.Item)) })),
		mpb.AppendDecorators(read(progressAmount), read(progressRate), read(progressSources)),
	)
	return it
}

// finished reports whether the transfer that this bar shows is complete. It avoids querying the mpb.Bar, which would
// race with the bar's last render.
func (it *progressBar) finished() bool {
	it.mu.Lock()
	defer it.mu.Unlock()
	return it.last.Total > 0 && it.last.Done >= it.last.Total
}

func (b *progressBars) stop() {
	b.image.hideIfDone(true)
	b.mu.Lock()
	b.hideWait()
	for _, it := range b.bars {
		if !it.finished() {
			it.Abort(true) // the command's output reports the outcome
		}
	}
	b.mu.Unlock()
	b.container.Wait()
}

// plainProgress prints transfer progress when the output is not a terminal. It prints a line when a step, such as
// downloading, starts, and then one every 10% or 5 s. A step's total size grows as more layers are reported.
type plainProgress struct {
	w   io.Writer
	now func() time.Time

	mu    sync.Mutex
	steps map[string]*stepTotal // progress of each step, by step name; guarded by mu
}

type stepTotal struct {
	items        map[string]api.Progress
	done, total  int64
	reportedAt   time.Time
	reportedDone int64
}

const progressInterval = 5 * time.Second

func (p *plainProgress) show(next api.Progress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, known := p.steps[next.Step]
	if !known {
		s = &stepTotal{items: map[string]api.Progress{}}
		p.steps[next.Step] = s
	}
	s.add(next)
	now := p.now()
	tenth := s.total > 0 && (s.done-s.reportedDone)*10 >= s.total
	if known && !tenth && now.Sub(s.reportedAt) < progressInterval {
		return
	}
	s.reportedAt, s.reportedDone = now, s.done
	fmt.Fprintln(p.w, sanitize(s.line(next)))
}

func (s *stepTotal) add(next api.Progress) {
	before := s.items[next.Item]
	s.items[next.Item] = next
	s.done += next.Done - before.Done
	s.total += next.Total - before.Total
}

// sum returns the combined progress of all items, such as layers, in one step of a transfer. step is that step's name.
func (s *stepTotal) sum(step string) api.Progress {
	sum := api.Progress{Step: step, Done: s.done, Total: s.total}
	for _, it := range s.items {
		if it.Total == 0 || it.Done < it.Total {
			sum.Rate += it.Rate
			sum.Peers = max(sum.Peers, it.Peers)
		}
	}
	return sum
}

func (s *stepTotal) line(next api.Progress) string {
	sum := s.sum(next.Step)
	words := []string{next.Step}
	if len(s.items) == 1 {
		words = append(words, shortItem(next.Item))
	}
	if s.total > 0 {
		words = append(words, fmt.Sprintf("%3d %%", s.done*100/s.total))
	}
	words = append(words, progressAmount(sum), progressRate(sum), progressSources(sum))
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func progressAmount(p api.Progress) string {
	switch {
	case p.Total > 0:
		return units.Bytes(p.Done) + " of " + units.Bytes(p.Total)
	case p.Done > 0:
		return units.Bytes(p.Done)
	}
	return ""
}

func progressRate(p api.Progress) string {
	if p.Rate < 1 {
		return ""
	}
	return units.Bytes(int64(p.Rate)) + "/s"
}

func progressSources(p api.Progress) string {
	if p.Peers == 0 {
		return ""
	}
	return plural(p.Peers, "peer")
}

// shortItem abbreviates a digest to 12 hex digits, and any other name to 40 characters.
func shortItem(item string) string {
	if alg, hex, ok := strings.Cut(item, ":"); ok && len(hex) >= 64 && !strings.ContainsAny(hex, "/:") {
		return alg + ":" + hex[:12]
	}
	return shorten(item, 40)
}
