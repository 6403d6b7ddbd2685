package watch

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

const maxConcurrentInspects = 8

// inspectBatch asks the Engine for the details of the containers that items refer to. It does so in parallel, because
// an exited container may be removed at any moment. If one is already gone, inspectBatch waits briefly for its destroy
// event, which reveals the container's labels. It returns items, followed by any that it took from the queue while
// waiting.
func (k *recorder) inspectBatch(ctx context.Context, items []item) []item {
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	done := 0
	for range 5 {
		open := false
		for _, i := range items[done:] {
			if i.client != nil {
				k.engine = i.client
			}
			if i.event != nil && i.event.kind == string(runs.Container) {
				k.containers.get(i.event.id).learnLabels(i.event)
			}
		}
		k.inspect(ctx, k.toInspect(items[done:]))
		for _, i := range items {
			open = open || k.isExitUnknown(i.event)
		}
		done = len(items)
		if !open {
			break
		}
		items = append(items, k.queue.pop(ctx, time.Second/5, maxBatch)...)
	}
	return items
}

// isExitUnknown reports whether s is a container's die event whose exit code cannot be determined yet: the container
// could not be inspected, and a label may have overwritten the code in the event.
func (k *recorder) isExitUnknown(s *engineEvent) bool {
	return s != nil && s.kind == string(runs.Container) && s.action == runs.Die &&
		k.containers.get(s.id).knownLabels&exitAttribute == 0 && !k.inspections[s.id].matchesExit(s.time())
}

// toInspect returns the IDs of the containers that must be inspected for items.
func (k *recorder) toInspect(items []item) (ids []string) {
	seen := map[string]bool{}
	for _, i := range items {
		if i.event == nil || i.event.kind != string(runs.Container) || seen[i.event.id] {
			continue
		}
		needed := false
		switch i.event.action {
		case runs.Die:
			needed = true
		case runs.Start, runs.Kill, "exec_start":
			needed = !k.containers.get(i.event.id).inspected
		}
		if needed {
			seen[i.event.id] = true
			ids = append(ids, i.event.id)
		}
	}
	return ids
}

// inspect inspects containers in parallel, and caches their immutable properties.
func (k *recorder) inspect(ctx context.Context, ids []string) {
	if k.engine == nil || len(ids) == 0 {
		return
	}
	found := make([]*inspection, len(ids))
	var tasks sync.WaitGroup
	todo := make(chan int)
	for range min(maxConcurrentInspects, len(ids)) {
		tasks.Go(func() {
			for n := range todo {
				i, err := k.engine.inspect(ctx, ids[n])
				if err == nil {
					found[n] = i
				} else if !errors.Is(err, errGone) {
					k.log.Debug("a container cannot be inspected", "container", ids[n], "err", err)
				}
			}
		})
	}
	for n := range ids {
		todo <- n
	}
	close(todo)
	tasks.Wait()
	for n, i := range found {
		if i != nil {
			k.inspections[ids[n]] = i
			c := k.containers.get(ids[n])
			c.inspected, c.image, c.privileged, c.stop, c.probe = true, i.image, i.privileged, i.stop, i.probe
			c.interactive = i.tty && i.stdin
			c.labels, c.knownLabels = i.labels, ^attributes(0)
		}
	}
}

// imageInfo returns the cached or freshly inspected details of an image by ID or name, or nil if they are unavailable.
func (k *recorder) imageInfo(ctx context.Context, name string) *imageInfo {
	if p, ok := k.imageInfos.Get(name); ok || k.engine == nil || k.slow || name == "" {
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	p, err := k.engine.inspectImage(ctx, name)
	if err != nil && !errors.Is(err, errGone) {
		k.log.Debug("an image cannot be inspected", "image", name, "err", err)
		k.slow = true
		return nil
	}
	k.imageInfos.Set(name, p)
	return p
}
