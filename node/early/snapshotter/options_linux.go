package snapshotter

import (
	"context"
	"slices"
	"strings"

	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/core/snapshots"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// buildKitKey matches the keys of BuildKit's snapshots. A false match does no harm.
var buildKitKey = lazyregexp.New(`(/[0-9a-z]{25}|-view)$`)

// adaptMount completes the mount m of a snapshot, if a layer below it is mounted.
//
// A read-only overlay with unpacked layers gets no [mountpaths.Xino], which would give their hard links numbers that
// JavaScript cannot tell apart. Its files have distinct numbers anyway; see layerindex.Renumber.
func (s *Snapshotter) adaptMount(ctx context.Context, key string, m *mount.Mount) error {
	_, info, err := s.find(ctx, key)
	if err != nil || info.Parent == "" {
		return err
	}
	below, err := s.lowers(ctx, info)
	switch {
	case err != nil || !slices.ContainsFunc(below, lower.isMounted):
		return err
	case buildKitKey().MatchString(key):
		adaptForBuildKit(m, dirsOf(below))
	case m.Type != "overlay":
	case info.Kind == snapshots.KindActive, !slices.ContainsFunc(below, lower.isUnpacked):
		m.Options = append(m.Options, mountpaths.Xino)
	}
	return nil
}

// adaptForBuildKit is adaptMount for BuildKit, which parses mounts to walk their layers itself.
//
// Without a final slash, it would take a link for an empty layer. And with an option that it does not know, COPY --link
// fails, and each other step reads the whole image. So [mountpaths.Xino] is part of the option workdir, which only
// writable mounts have. The kernel splits it at the comma.
func adaptForBuildKit(m *mount.Mount, layers []string) {
	paths := strings.Join(layers, "/:") + "/"
	if m.Type != "overlay" {
		m.Source = paths
	}
	for i, option := range m.Options {
		switch name, _, _ := strings.Cut(option, "="); name {
		case "lowerdir":
			m.Options[i] = "lowerdir=" + paths
		case "workdir":
			m.Options[i] += "," + mountpaths.Xino
		}
	}
}

func (l lower) isMounted() bool  { return linkTarget(l.dir) != "" }
func (l lower) isUnpacked() bool { return !l.isMounted() }
