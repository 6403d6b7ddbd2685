package watch

import (
	"context"

	"github.com/dockchains/dockchain/reputation/runs"
)

// containerActions maps the relevant Docker and podman container actions to the journal's names.
var containerActions = map[string]string{
	"create": runs.Create, "start": runs.Start, "die": runs.Die, "died": runs.Die, "oom": runs.OOM, "kill": runs.Kill,
	"stop": runs.Stop, "pause": runs.Pause, "unpause": runs.Unpause, "restart": runs.Restart, "rename": runs.Rename,
	"destroy": runs.Destroy, "remove": runs.Destroy, "health_status": runs.Health,
	"exec_start": runs.Exec, "exec": runs.Exec, "exec_die": runs.ExecDie, "exec_died": runs.ExecDie,
	// Actions that modify a container, or copy files in or out.
	"update": "update", "commit": "commit", "export": "export", "archive-path": "archive-path", "extract-to-dir": "extract-to-dir",
}

// imageActions maps the relevant Docker and podman image actions to the journal's names.
var imageActions = map[string]string{
	"pull": runs.Pull, "push": runs.Push, "tag": runs.Tag, "untag": runs.Untag, "delete": runs.Delete, "remove": runs.Delete,
	"load": runs.Load, "loadfromarchive": runs.Load, "import": runs.Import,
}

// translate converts an Engine event to a journal event and emits it, if it is worth recording.
func (k *recorder) translate(ctx context.Context, s *engineEvent) {
	switch s.kind {
	case "network":
		k.network(ctx, s)
	case string(runs.Image):
		k.image(ctx, s)
	case string(runs.Container):
		k.container(ctx, s)
	}
}

func (k *recorder) container(ctx context.Context, s *engineEvent) {
	c := k.containers.get(s.id)
	e := runs.Event{At: s.time(), Kind: runs.Container, Action: containerActions[s.action], ID: s.id, Name: s.name, Image: s.image, Privileged: c.privileged}
	switch e.Action {
	case runs.Create, runs.Start:
		c.starting = false
		k.describe(ctx, c, &e)
	case runs.Die:
		k.describe(ctx, c, &e)
		end := k.exitInfo(c, s)
		e.Exit, e.Class = end.exit, end.class()
	case runs.Kill:
		if n := signalNumber(s.attrs.signal); s.attrs.has&signalAttribute != 0 && !c.hasLabel(signalAttribute) && !isStopSignal(n, c.stop) {
			e.Action = runs.Signal
		}
	case runs.Rename:
		if c.name != "" && c.name != s.name {
			e.Why = runs.WasCalled + c.name
		}
	case runs.Health:
		if (s.health != "healthy" && s.health != "unhealthy") || s.health == c.health || s.at <= c.healthAt {
			k.stats.passed.Add(1)
			return
		}
		e.Health = s.health
	case runs.Exec:
		isProbe := c.probe != 0 && c.probe == s.command
		if isProbe || c.status == gone { // after the removal, Docker can only be replaying it
			k.stats.passed.Add(1)
			return
		}
		e.Program = s.program
		k.trackExec(c, s)
	case runs.ExecDie:
		program, ok := k.execs.Get(s.attrs.exec)
		if !ok || c.hasLabel(execAttribute) {
			k.stats.passed.Add(1)
			return
		}
		k.execs.Delete(s.attrs.exec)
		e.Program = program
		if n, ok := s.attrs.exitCode(); ok && !c.hasLabel(exitAttribute) {
			e.Exit = &n
		}
	}
	k.emit(e)
}

// trackExec remembers the program of an exec until it ends. The Engine reports no end for the execs of a killed
// container, so those stay until they are evicted.
func (k *recorder) trackExec(c *container, s *engineEvent) {
	if s.attrs.exec == 0 || c.hasLabel(execAttribute) {
		return
	}
	k.execs.Set(s.attrs.exec, s.program)
}

// exitInfo determines how a container exited. The exit code comes from an inspection, or else from the event if no
// label can have overridden it.
func (k *recorder) exitInfo(c *container, s *engineEvent) exitInfo {
	end := exitInfo{oom: c.oom, stopped: c.killed, signalled: c.signalled, interactive: c.interactive}
	if (c.killed || c.signalled) && c.hasLabel(signalAttribute) {
		end.stopped, end.unclear = false, true
	}
	if !end.stopped && k.gapAt != 0 && s.at-k.gapAt < gapGrace {
		end.unclear = true
	}
	if i := k.inspections[s.id]; i.matchesExit(s.time()) {
		end.exit = &i.exit
	} else if n, ok := s.attrs.exitCode(); ok && !c.hasLabel(exitAttribute) {
		end.exit = &n
	}
	// Podman reports most kills, but rarely a stop.
	if k.engine != nil && k.engine.podman && end.exit != nil && (*end.exit == 128+9 || *end.exit == 128+15) {
		end.unclear = true
	}
	return end
}

// describe sets e's config and manifest digests from the container's image.
func (k *recorder) describe(ctx context.Context, c *container, e *runs.Event) {
	if c.config == "" && c.digest == "" && c.image != "" {
		p := k.imageInfo(ctx, c.image)
		if p == nil {
			e.Config = digestOf(c.image)
			return
		}
		c.config, c.digest = p.configDigest(), p.manifestDigest(e.Image)
	}
	e.Config, e.Digest = c.config, c.digest
}

func (k *recorder) image(ctx context.Context, s *engineEvent) {
	k.imageInfos.Clear() // names and digests may have changed
	e := runs.Event{At: s.time(), Kind: runs.Image, Action: imageActions[s.action], ID: s.id, Name: s.name}
	if k.engine != nil && k.engine.podman {
		k.podmanImage(ctx, s, e)
		return
	}
	switch e.Action {
	case runs.Pull, runs.Push:
		if s.id != "" { // Docker puts the full reference in the ID, and only part of it in the name
			e.ID, e.Name = "", s.id
		}
		if s.replayed { // the name may point to another image by now
			break
		}
		if p := k.imageInfo(ctx, e.Name); p != nil {
			e.ID, e.Config, e.Digest = p.id, p.configDigest(), p.manifestDigest(e.Name)
		}
	default:
		if e.Name == e.ID {
			e.Name = ""
		}
	}
	k.emit(e)
}
