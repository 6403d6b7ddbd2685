package snapshotter

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/core/snapshots"

	"github.com/dockchains/dockchain/internal/early/mountpaths"
)

// xinoSuffix passes [mountpaths.Xino] as the end of another option. The kernel splits options at commas.
const xinoSuffix = "," + mountpaths.Xino

// addXino adds [mountpaths.Xino] to the mount m of a snapshot, if a layer below it is mounted.
//
// BuildKit finds the changes of a build step by comparing the layers of two views. If those have an option that it does
// not know, it reads the whole image instead. So its views get the option as a suffix of their lowest layer's path,
// also where that is the source of a bind mount. A symbolic link makes the longer path valid.
func (s *Snapshotter) addXino(ctx context.Context, key string, m *mount.Mount) error {
	_, info, err := s.find(ctx, key)
	if err != nil || info.Parent == "" {
		return err
	}
	below, err := s.lowers(ctx, info)
	if err != nil || !slices.ContainsFunc(below, lower.isMounted) {
		return err
	}
	lowerdir := slices.IndexFunc(m.Options, func(option string) bool { return strings.HasPrefix(option, "lowerdir=") })
	if !isBuildKitView(info) {
		if lowerdir >= 0 {
			m.Options = append(m.Options, mountpaths.Xino)
		}
		return nil
	}
	if lowerdir >= 0 {
		m.Options[lowerdir] += xinoSuffix
	} else {
		m.Source += xinoSuffix
	}
	lowest := below[len(below)-1].dir
	if err := os.Symlink(filepath.Base(lowest), lowest+xinoSuffix); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

func isBuildKitView(info snapshots.Info) bool {
	return info.Kind == snapshots.KindView && strings.HasSuffix(info.Name, "-view")
}

func (l lower) isMounted() bool { return linkTarget(l.dir) != "" }
