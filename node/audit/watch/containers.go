package watch

import (
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxContainers = 16 << 10 // maximum number of containers whose state is cached
	maxImageInfos = 1 << 10
	maxExecs      = 1 << 10 // maximum number of running "docker exec" commands that are tracked
)

// container is a container's cached state, built from recorded events and inspections.
type container struct {
	name      string // current name
	imageName string // image that the container was created from
	status    string
	health    string
	// ranAt is the time of the last event that started or ended the container, and changedAt that of the last one that
	// changed its status or name. Both are Unix nanoseconds, and 0 if events may have been lost since.
	ranAt, changedAt int64
	// healthAt is the time of the container's last health status event, in Unix nanoseconds. Older health events,
	// which Docker replays after a reconnect, are ignored.
	healthAt int64

	// killed, signalled and oom record whether, since it last started, the container was told to stop, got another
	// signal, or ran out of memory.
	killed, signalled, oom bool
	starting               bool // the container has joined a network, so it is about to start

	failedAt      int64  // when the container last failed to start, in Unix nanoseconds; 0 once it has started
	failedNetwork string // the network whose disconnect event revealed the last failed start

	// Docker mixes a container's labels into its events, so a label such as "exitCode" overwrites the real attribute.
	// labels is the set of attributes that are overwritten for this container. knownLabels is the set for which that
	// has been determined, one way or the other.
	labels, knownLabels attributes

	inspected      bool
	image          string // image ID
	privileged     bool
	interactive    bool // has a TTY and an open stdin
	config, digest string
	stop           int
	probe          uint64
}

// learnLabels infers the container's labels from an event: any attribute that the Engine does not set for this action
// must be a label.
func (c *container) learnLabels(s *engineEvent) {
	others := ^engineAttributes(s.action)
	c.knownLabels |= others
	c.labels |= s.attrs.has & others
}

// hasLabel reports whether the container has, or might have, a label with the same name as the event attribute a. Such
// a label overwrites the attribute in Docker's events, so its value cannot be trusted.
func (c *container) hasLabel(a attributes) bool { return c.knownLabels&a != a || c.labels&a != 0 }

// exists reports whether the journal knows the container, and not its removal.
func (c *container) exists() bool { return c.status != "" && c.status != gone }

func (c *container) differsFrom(l listedContainer) bool {
	return c.status != l.status || c.name != l.name
}

// describe returns an event with the container's names and digests.
func (c *container) describe(id string) runs.Event {
	return runs.Event{ID: id, Name: c.name, Image: c.imageName, Config: c.config, Digest: c.digest, Privileged: c.privileged}
}

// containerCache holds the state of the most recently seen containers.
type containerCache struct {
	byID *lru.LRU[string, *container]
}

func newContainerCache() containerCache {
	return containerCache{byID: lru.New[string, *container](maxContainers)}
}

// get returns the state of a container, adding it if it is new.
func (cs *containerCache) get(id string) *container {
	c, ok := cs.byID.Get(id)
	if !ok {
		c = &container{}
		cs.byID.Set(id, c)
	}
	return c
}

// dropTombstones forgets the containers that were removed up to a time.
func (cs *containerCache) dropTombstones(until int64) {
	for id, c := range cs.byID.All() {
		if c.status == gone && c.changedAt <= until {
			cs.byID.Delete(id)
		}
	}
}

// apply updates the cached container state from a journal event.
func (cs *containerCache) apply(e *runs.Event) {
	if e.Action == runs.Gap { // Docker's next list outranks all earlier events, however recent
		for _, c := range cs.byID.All() {
			c.ranAt, c.changedAt = 0, 0
		}
	}
	if (e.Kind == runs.Watch && e.Action != runs.Found) || e.Kind == runs.Image || e.ID == "" {
		return
	}
	if e.Action == runs.Found && e.Why == gone {
		cs.byID.Delete(e.ID)
		return
	}
	c, at := cs.get(e.ID), e.At.UnixNano()
	switch e.Action {
	case runs.Destroy: // keep a tombstone: an older listing may still include it
		*c = container{status: gone, ranAt: at, changedAt: at}
		return
	case runs.Start, runs.Die:
		c.ranAt, c.changedAt = at, at
	case runs.Create, runs.Pause, runs.Unpause, runs.Rename:
		c.changedAt = at
	}
	if e.Config != "" || e.Digest != "" {
		c.config, c.digest = e.Config, e.Digest
	}
	c.name, c.imageName, c.privileged = e.Name, e.Image, c.privileged || e.Privileged
	switch e.Action {
	case runs.Create:
		c.status = created
	case runs.Start:
		c.status, c.health, c.failedAt = running, "", 0
		c.killed, c.signalled, c.oom, c.starting = false, false, false, false
	case runs.Die:
		c.status = exited
	case runs.Stop: // podman sends stop before die, Docker after
		c.killed = c.killed || isUp(c.status)
	case runs.Pause:
		c.status = paused
	case runs.Unpause:
		c.status = running
	case runs.Kill:
		c.killed = true
	case runs.Signal:
		c.signalled = true
	case runs.OOM:
		c.oom = true
	case runs.Health:
		c.health, c.healthAt = e.Health, at
	case runs.Found:
		c.status = e.Why
	}
}

// Container statuses, as the Engine names them. gone means that the container was removed.
const (
	created = "created"
	running = "running"
	paused  = "paused"
	exited  = "exited"
	gone    = "gone"
)

// isUp reports whether a container with this status belongs in a day's list.
func isUp(status string) bool { return status == running || status == paused }

// statusOf maps Docker's and podman's less common container statuses, such as "restarting" or "dead", to created,
// running or exited. It returns any other text unchanged.
func statusOf(text string) string {
	switch text {
	case "stopping":
		return running
	case "restarting", "stopped", "dead", "removing": // a restarting container has ended, and waits for its next start
		return exited
	case "configured", "initialized":
		return created
	}
	return text
}
