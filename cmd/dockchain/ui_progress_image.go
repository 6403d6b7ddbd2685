package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// addLayersFlag registers --layers, which shows one progress bar per layer.
func addLayersFlag(cmd *cobra.Command, g *global) {
	cmd.Flags().BoolVar(&g.ui.layers, "layers", false, "show the progress of each layer")
}

// imageBar is a single progress bar that sums all layers of an image.
type imageBar struct {
	now func() time.Time

	mu         sync.Mutex
	line       *mpb.Bar              // the bar on screen, or nil while hidden; guarded by mu
	steps      map[string]*stepTotal // progress of each step, by step name; guarded by mu
	last       api.Progress          // guarded by mu; total progress of the current step
	started    time.Time             // guarded by mu; start of the current step
	startBytes int64                 // bytes already done when the current step began; guarded by mu
}

// showImage adds a layer's progress to the combined image bar.
func (b *progressBars) showImage(p api.Progress) {
	b.mu.Lock()
	b.hideWait()
	b.mu.Unlock()
	i := &b.image
	i.mu.Lock()
	defer i.mu.Unlock()
	s := i.steps[p.Step]
	if s == nil {
		s = &stepTotal{items: map[string]api.Progress{}}
		i.steps[p.Step] = s
	}
	s.add(p)
	sum := s.sum(p.Step)
	if i.last.Step != p.Step {
		i.started, i.startBytes = i.now(), sum.Done
	}
	i.last = sum
	if i.line == nil {
		i.line = b.container.MustAdd(0, mpb.BarFillerFunc(i.fill), mpb.BarFillerTrim())
	}
}

// hideIfDone removes the progress bar if the transfer step that it shows is complete, or unconditionally if always is
// true. It reports whether the bar is now hidden.
func (i *imageBar) hideIfDone(always bool) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.line != nil && (always || (i.last.Total > 0 && i.last.Done >= i.last.Total)) {
		i.line.Abort(true)
		i.line = nil
	}
	return i.line == nil
}

func (i *imageBar) fill(w io.Writer, s decor.Statistics) error {
	i.mu.Lock()
	p, pace := i.last, i.last.Rate
	if passed := i.now().Sub(i.started); passed >= 2*time.Second {
		pace = float64(p.Done-i.startBytes) / passed.Seconds() // the average gives a steadier ETA
	}
	i.mu.Unlock()
	if p.Rate < 1 {
		p.Rate = pace
	}
	_, err := io.WriteString(w, sanitize(progressLine(p, pace, s.AvailableWidth)))
	return err
}

const (
	maxBarWidth = 20
	minBarWidth = 6
)

// progressLine formats a transfer's step name, bar, bytes, rate, time left and peers. pace is the speed, in bytes per
// second, for estimating the time left. To fit width columns, it drops the step name first, and then fields from the
// right.
func progressLine(p api.Progress, pace float64, width int) string {
	label := p.Step + " "
	parts := []string{fmt.Sprintf("%13s", formatDoneOfTotal(p))}
	if rate := progressRate(p); rate != "" {
		parts = append(parts, fmt.Sprintf("%9s", rate))
	}
	if left := timeLeft(p, pace); left != "" {
		parts = append(parts, fmt.Sprintf("%9s", left))
	}
	if p.Peers > 0 {
		parts = append(parts, progressSources(p))
	}
	for {
		text := strings.Join(parts, "  ")
		room := width - displayWidth(label+text) - 1
		switch {
		case p.Total <= 0 && room >= 0:
			return label + text
		case room >= minBarWidth:
			return label + renderBar(p, min(room, maxBarWidth)) + " " + text
		case label != "":
			label = ""
		case len(parts) > 1:
			parts = parts[:len(parts)-1]
		default:
			return truncateWidth(text, width)
		}
	}
}

func renderBar(p api.Progress, width int) string {
	inside := width - 2
	done := int(float64(inside) * min(float64(p.Done)/float64(p.Total), 1))
	bar := strings.Repeat("=", done)
	if done > 0 && done < inside {
		bar = bar[1:] + ">"
	}
	return "[" + bar + strings.Repeat("-", inside-done) + "]"
}

// formatDoneOfTotal formats progress like "116 of 277 MB".
func formatDoneOfTotal(p api.Progress) string {
	done, total := units.Bytes(p.Done), units.Bytes(p.Total)
	switch number, unit, _ := strings.Cut(done, " "); {
	case p.Total <= 0:
		return done
	case strings.HasSuffix(total, " "+unit):
		return number + " of " + total
	}
	return done + " of " + total
}

// timeLeft formats the estimated remaining time at pace bytes per second, or returns "".
func timeLeft(p api.Progress, pace float64) string {
	if pace < 1 || p.Done >= p.Total {
		return ""
	}
	seconds := min(float64(p.Total-p.Done)/pace, 1e8)
	return units.Duration(time.Duration(max(seconds, 1))*time.Second) + " left"
}
