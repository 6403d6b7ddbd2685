package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/vbauerster/mpb/v8/cwriter"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// watchInterval is the refresh interval of "status --watch".
const watchInterval = time.Second

// watchStatus shows the node's live activity until ctx is canceled, which is not an error.
func watchStatus(ctx context.Context, g *global, c *api.Client) error {
	screen := newScreen(g.ui)
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	for {
		var a api.Activity
		err := g.retryAfterRestart(ctx, c, func() (err error) {
			a, err = c.Activity(ctx)
			return err
		})
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("watching the node: %w", err)
		}
		if err := screen.show(activityView(g.ui, a)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// activityView shows a snapshot of the node's traffic, connections and transfers.
func activityView(u *ui, a api.Activity) view {
	v := limitsView(u, a.Limits)
	v.value, v.list, v.names = a, []any{a}, nil
	v.lines = append(v.lines, fmt.Sprintf("%s connected over libp2p; %s, %d of them active",
		plural(a.Peers, "peer"), plural(a.Limits.Loaded, "torrent")+" loaded", a.Limits.Active))
	if l := a.Limits; l.Unreachable+l.Banned+l.Refused > 0 {
		v.lines = append(v.lines, fmt.Sprintf("%s failed, %s banned, %s refused", plural(int(l.Unreachable), "dial"),
			plural(int(l.Banned), "peer"), plural(int(l.Refused), "connection")))
	}
	for _, t := range a.Transfers {
		line := "fetching " + shorten(t.Target, 60) + "  " + units.Bytes(t.Done)
		if t.Total > 0 {
			line = fmt.Sprintf("%s of %s, %d %%", line, units.Bytes(t.Total), t.Done*100/t.Total)
		}
		v.lines = append(v.lines, line+", "+units.Bytes(int64(t.Rate))+"/s, "+plural(t.Peers, "peer"))
		v.names = append(v.names, t.Target)
	}
	return v
}

// A screen shows a sequence of views. It redraws in place on a terminal, and appends otherwise.
type screen struct {
	u        *ui
	terminal *cwriter.Writer // redraws the terminal in place; nil if frames are appended
	shown    int             // height of the previous frame, in lines
}

func newScreen(u *ui) *screen {
	s := &screen{u: u}
	if f, ok := u.out.(*os.File); ok && u.terminal && u.format == formatTable && isTerminal(f) {
		s.terminal = cwriter.New(f)
	}
	return s
}

func (s *screen) show(v view) error {
	if s.terminal == nil {
		if s.u.isTable() && s.shown > 0 {
			v.lines = slices.Clone(v.lines)
			v.lines = append(v.lines, "")
		}
		s.shown = 1
		return s.u.print(v)
	}
	width, height, err := s.terminal.GetTermSize()
	if err != nil {
		return fmt.Errorf("writing the output: %w", err)
	}
	s.u.stopSpinner()
	var b bytes.Buffer
	b.WriteString(s.u.writeFitted(v, width-1, false))
	frame, lines := redrawFrame(b.String(), width, height, s.shown)
	s.shown = lines
	if _, err := io.WriteString(s.u.out, frame); err != nil {
		return fmt.Errorf("writing the output: %w", err)
	}
	return nil
}

// redrawFrame returns terminal output that overwrites the previous frame with text, cropped to width and height. The
// before argument is the previous frame's height, and lines is the new frame's. text must be free of control bytes.
func redrawFrame(text string, width, height, before int) (frame string, lines int) {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	all = all[:min(len(all), max(height-1, 1))]
	var b strings.Builder
	if before > 0 {
		fmt.Fprintf(&b, "\x1b[%dA\r", min(before, max(height-1, 1)))
	}
	for _, l := range all {
		b.WriteString(truncateWidth(l, max(width-1, 1)))
		b.WriteString("\x1b[K\n")
	}
	b.WriteString("\x1b[J")
	return b.String(), len(all)
}
