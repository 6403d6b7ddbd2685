package watch

import (
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// teardownTime is how long Docker may take to disconnect a container from all its networks, in nanoseconds.
const teardownTime = int64(10 * time.Second)

// network detects failed container starts, for which Docker has no event: a container that is not running leaves a
// network. Before version 28, Docker also reports that the container joined it.
func (k *recorder) network(ctx context.Context, s *engineEvent) {
	c := k.containers.get(s.containerID)
	joined := c.starting
	c.starting = s.action == "connect" && c.status != running && c.status != paused
	if s.action != "disconnect" || s.at <= k.resumedAt || (!joined && !c.mayHaveFailed(s)) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	delete(k.inspections, s.containerID)
	k.inspect(ctx, []string{s.containerID})
	switch i := k.inspections[s.containerID]; {
	case i == nil: // already removed, as by docker run --rm
		neverStarted := c.status == created && s.at-k.gapAt >= gapGrace
		if !joined && !neverStarted {
			return
		}
	case !i.startFailed || i.running:
		return
	case !joined && c.failedAt != 0 && !slices.Contains(i.networks, s.name):
		return // the user ran docker network disconnect, and the error is the one already recorded
	}
	c.failedAt, c.failedNetwork = s.at, s.name
	k.emitStartFailure(ctx, s.containerID, s.at)
}

// emitStartFailure records that a container failed to start. at is the time in Unix nanoseconds.
func (k *recorder) emitStartFailure(ctx context.Context, id string, at int64) {
	c := k.containers.get(id)
	e := runs.Event{
		At:         time.Unix(0, at).UTC(),
		Kind:       runs.Container,
		Action:     runs.StartFailed,
		ID:         id,
		Name:       c.name,
		Image:      c.imageName,
		Privileged: c.privileged,
		Class:      runs.Unknown,
	}
	if i := k.inspections[id]; i != nil && i.exit != 0 { // podman may set no exit code
		if e.Exit = &i.exit; i.exit == 126 || i.exit == 127 {
			e.Class = runs.NotStarted
		}
	}
	k.describe(ctx, c, &e)
	k.emit(e)
}

// mayHaveFailed reports whether the disconnect event s could reveal a failed start that is not recorded yet. Each
// attempt causes one such event for every network of the container.
func (c *container) mayHaveFailed(s *engineEvent) bool {
	sameAttempt := s.name != c.failedNetwork && s.at-c.failedAt < teardownTime
	return (c.status == created || c.status == exited) && !sameAttempt
}
