package watch

import (
	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxContainers = 16 << 10 // that are remembered
	maxImageInfos = 1 << 10
	maxExecs      = 1 << 10 // that run at one time
)

// container is what is remembered of one, from what was kept of it and from inspections.
type container struct {
	lastSeen  int64  // when it was last heard of, by the number of the event
	name      string // now
	imageName string // of the image that it was made of
	status    string
	health    string
	// Health is known as of then: what comes again after a connection was lost is older.
	healthAt int64

	killed, signalled, oom bool // since it was started
	starting               bool // a network has been joined, as is done for a start

	// labels are those that overwrite what the Engine says, as far as that is settled.
	labels, knownLabels attributes

	inspected      bool
	image          string // the Engine's id of it
	privileged     bool
	interactive    bool // it has a terminal, and somebody to type there
	config, digest string
	stop           int
	probe          uint64
}

// learnLabels learns from an event which of its attributes are labels: those that the Engine does not
// give to such an action.
func (c *container) learnLabels(s *engineEvent) {
	others := ^engineAttributes(s.action)
	c.knownLabels |= others
	c.labels |= s.attrs.has & others
}

// hasLabel reports whether a label overwrites an attribute, or may do so.
func (c *container) hasLabel(a attributes) bool { return c.knownLabels&a != a || c.labels&a != 0 }

// containerCache holds the state of the most recently seen containers.
type containerCache struct {
	byID  *cache.LRU[string, *container]
	count int64 // calls of get
}

func newContainerCache() containerCache {
	return containerCache{byID: cache.New[string, *container](maxContainers)}
}

// get returns the state of a container, adding it if it is new, and marks it as seen.
func (cs *containerCache) get(id string) *container {
	cs.count++
	c, ok := cs.byID.Get(id)
	if !ok {
		c = &container{}
		cs.byID.Set(id, c)
	}
	c.lastSeen = cs.count
	return c
}

// apply takes in what is in the journal.
func (cs *containerCache) apply(e *runs.Event) {
	if e.Kind == runs.Watch && e.Action != runs.Found || e.Kind == runs.Image || e.ID == "" {
		return
	}
	if e.Action == runs.Found && e.Why == gone {
		cs.byID.Delete(e.ID)
		return
	}
	c := cs.get(e.ID)
	if e.Action == runs.Destroy { // a list that is older may still have it
		*c = container{lastSeen: c.lastSeen, status: gone}
		return
	}
	if e.Config != "" || e.Digest != "" {
		c.config, c.digest = e.Config, e.Digest
	}
	c.name, c.imageName, c.privileged = e.Name, e.Image, c.privileged || e.Privileged
	switch e.Action {
	case runs.Create:
		c.status = created
	case runs.Start:
		c.status, c.health = running, ""
		c.killed, c.signalled, c.oom, c.starting = false, false, false, false
	case runs.Die:
		c.status = exited
	case runs.Stop: // podman says it before the end, and Docker after it
		c.killed = c.killed || c.status == running || c.status == paused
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
		c.health, c.healthAt = e.Health, e.At.UnixNano()
	case runs.Found:
		c.status = e.Why
	}
}

// What a container does, as the Engine calls it; gone is one that it does not have any more.
const (
	created = "created"
	running = "running"
	paused  = "paused"
	exited  = "exited"
	gone    = "gone"
)

// statusOf is one of these for what other Engines and lists say.
func statusOf(text string) string {
	switch text {
	case "restarting", "stopping":
		return running
	case "stopped", "dead", "removing":
		return exited
	case "configured", "initialized":
		return created
	}
	return text
}
