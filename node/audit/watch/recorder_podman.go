package watch

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/reputation/runs"
)

// podmanImage completes and emits e, the journal's form of podman's image event s. Unlike Docker, podman reports pulls
// and pushes with the name that the user typed, and with the image's ID. Version 4.3 omits the ID of pulls.
func (k *recorder) podmanImage(ctx context.Context, s *engineEvent, e runs.Event) {
	k.stored.advance(s.at)
	if s.at <= k.resumedAt {
		return
	}
	e.Name = strings.TrimPrefix(e.Name, "docker://")
	switch e.Action {
	case runs.Pull:
		k.podmanPull(ctx, s, e)
		return
	case runs.Push:
		if p := k.imageInfo(ctx, s.id); p != nil {
			e.ID, e.Config, e.Digest = p.id, p.configDigest(), p.manifestDigest(e.Name)
		}
	case runs.Load: // the event names the archive, not the image
		if p := k.imageInfo(ctx, s.id); p != nil {
			k.stored.addImage(p)
		} else if !s.replayed {
			k.listPodmanImages(ctx)
		}
	}
	if e.Name == e.ID {
		e.Name = ""
	}
	k.emit(e)
}

// podmanPull emits the pull e, unless podman had the image under that name before. podman reports a pull for every
// container that it creates, whether it downloads anything or not.
func (k *recorder) podmanPull(ctx context.Context, s *engineEvent, e runs.Event) {
	id, ref := digestOf(s.id), s.id
	if id == "" {
		ref = e.Name
	}
	e.ID, e.Config = id, id
	if p := k.imageInfo(ctx, ref); p != nil {
		e.Name = fullName(e.Name, p.tags)
		if id != "" || !s.replayed { // otherwise the name may point to another image by now
			e.ID, e.Config, e.Digest = p.id, p.configDigest(), p.manifestDigest(e.Name)
		}
		id = digestOf(p.id)
	}
	if isLocalName(e.Name, id) || k.stored.has(e.Name, id) {
		k.stats.passed.Add(1)
		return
	}
	k.emit(e)
	k.stored.add(e.Name, id) // e may lack the ID
}

// isLocalName reports whether name, which refers to the image id, is not a registry reference: it starts with
// localhost/, as podman's local builds do, or is a prefix of id.
func isLocalName(name, id string) bool {
	return strings.HasPrefix(name, "localhost/") || strings.HasPrefix(id, "sha256:"+strings.TrimPrefix(name, "sha256:"))
}

// listPodmanImages learns which images podman has, including those that arrived while nobody watched.
func (k *recorder) listPodmanImages(ctx context.Context) {
	if k.engine == nil || !k.engine.podman {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	images, at, err := k.engine.listImages(ctx)
	if err != nil {
		k.log.Debug("the images cannot be listed", "err", err)
		return
	}
	k.stored.listed, k.stored.listedAt = images, at.UnixNano()
}
