package main

import (
	"context"
	"errors"
	"time"
)

// An unsteady link works for uptime before each of its outages.
const outages, uptime, outage = 3, 8 * time.Second, 30 * time.Second

// runWithOutages runs a client's command while its link fails. It repeats a command that gave up.
func (l *gzipLab) runWithOutages(ctx context.Context, args ...string) {
	const maxAttempts = 20
	if l.err != nil {
		return
	}
	running, stop := context.WithCancel(ctx)
	completed := make(chan int)
	go func() { completed <- l.interrupt(running) }()
	l.run(ctx, l.client, args...)
	for attempt := 1; l.err != nil && attempt < maxAttempts; attempt++ {
		l.logf("repeating after: %v", l.err)
		l.err = nil
		l.run(ctx, l.client, args...)
	}
	stop()
	if n := <-completed; n < outages && l.err == nil {
		l.err = errors.New("the transfer ended before the last outage")
	}
}

// interrupt causes the outages until ctx ends, and returns how many it has completed.
func (l *gzipLab) interrupt(ctx context.Context) int {
	defer l.client.Heal()
	after := func(d time.Duration, change func()) {
		select {
		case <-time.After(d):
			change()
		case <-ctx.Done():
		}
	}
	for n := range outages {
		after(uptime, l.client.Cut)
		after(outage, l.client.Heal)
		if ctx.Err() != nil {
			return n
		}
	}
	return outages
}
