package mounts

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

const (
	// hungNodePause is how long containerd pulls without asking the node, after a request to it has timed out.
	hungNodePause = time.Minute
	// maxUsers limits the containers that are remembered for an unverified layer.
	maxUsers = 200
)

// listen listens on the socket from systemd. If that is nil, it creates one at path that only root can use.
func listen(socket *os.File, path string) (net.Listener, error) {
	if socket != nil {
		defer socket.Close()
		return net.FileListener(socket)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	if c, err := net.Dial("unix", path); err == nil {
		return nil, errors.Join(fmt.Errorf("another snapshotter listens on %s", path), c.Close())
	}
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() == os.ModeSocket {
		_ = os.Remove(path) // left by a crash; if it stays, Listen fails
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Attach implements [snapshotter.Layers].
func (s *service) Attach(ctx context.Context, chain, namespace string, lowers []string) (string, int64, bool) {
	l, err := s.attach(ctx, api.ChainRequest{Chain: chain}, namespace, lowers)
	return l.filesDir(s.Dir), l.Size, err == nil
}

func (s *service) attach(ctx context.Context, req api.ChainRequest, namespace string, lowers []string) (layer, error) {
	m, err := s.requestChain(ctx, req)
	if err == nil && len(lowers) == 0 && m.Digest != req.Chain { // as in a parallel unpack of containerd 2.2
		err = errors.New("containerd did not name the layers below it")
	}
	if err == nil && m.Whole && m.Packed != "" {
		_, err, _ = s.inflating.Do(m.ID, func() (any, error) { return nil, s.ensureTar(ctx, &layer{Mount: m}) })
	}
	if err != nil {
		s.log.Debug("a layer does not start early", "chain", req.Chain, "err", err)
		return layer{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.track(m)
	if !slices.Contains(l.Namespaces, namespace) {
		l.Namespaces = append(l.Namespaces, namespace)
	}
	l.Lowers, l.Delivered, l.lastUsed = lowers, false, time.Now()
	if m.Offered <= l.Offered {
		m = l.Mount // a newer plan may have overtaken the response
	}
	err = s.update(ctx, l, m)
	if err == nil {
		err = s.state.savePlanned(s.sorted())
	}
	s.recordError(l, err)
	s.keepDuring(ctx, l)
	s.changed = true
	return *l, err
}

func (s *service) requestChain(ctx context.Context, req api.ChainRequest) (api.Mount, error) {
	if hung := s.nodeHungAt.Load(); hung != nil && time.Since(*hung) < hungNodePause {
		return api.Mount{}, errors.New("the node does not respond")
	}
	if s.checkErr != nil {
		return api.Mount{}, s.checkErr
	}
	if s.draining.Load() {
		return api.Mount{}, errors.New("the service is stopping")
	}
	space, _ := filesys.SpaceOf(s.Dir) // zero if unknown
	req.Free, req.Disk = int64(space.Free), int64(space.Size)
	limited, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	m, err := s.reads.node.MountChain(limited, req)
	if limited.Err() != nil && ctx.Err() == nil {
		s.nodeHungAt.Store(new(time.Now()))
	}
	if err != nil {
		return m, err
	}
	if m.Chain != req.Chain {
		return m, errors.New("the node answered with another layer")
	}
	return m, checkPlanned(m)
}

// Admit implements [snapshotter.Layers].
func (s *service) Admit(dirs []string, use snapshotter.Use) (bool, error) {
	all, dirs, err := s.complete.admit(dirs, use)
	if err != nil || len(dirs) == 0 {
		return all, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Docker puts a snapshot with this suffix below each container.
	isContainer := use.Name != "" && !strings.HasSuffix(strings.TrimSuffix(use.Name, "-key"), "-init")
	recorded := false
	for _, dir := range dirs {
		l := s.layers[layerIDOf(dir)]
		ok, err := l.admits(use)
		if err != nil {
			return false, err
		}
		if all = all && ok; ok && !l.Whole && isContainer {
			l.addUser("container " + use.Name)
			recorded = true
		}
	}
	if !recorded {
		return all, nil
	}
	return all, s.state.savePlanned(s.sorted())
}

// admits is Admit for one layer, which is nil if it is unknown.
func (l *layer) admits(use snapshotter.Use) (bool, error) {
	switch {
	case l == nil:
		return false, errors.New("dockchain has lost a layer; remove the image and pull it again")
	case !l.mounted && l.canSettle() && l.settleErr == nil:
		return false, nil // the true layer is being settled
	case !l.mounted:
		return false, fmt.Errorf("dockchain cannot mount layer %s: %s; remove the image and pull it again", l.Digest, l.failed)
	case use.Mapped, l.unplanned && !l.Whole: // its reads would fail until a pull mends it
		return false, nil
	case l.Slot == 0 && l.settleErr == nil: // an earlier version has mounted it with shared inode numbers
		return false, nil
	case use.Unpacking && l.Inexact && l.settleErr == nil: // others inherit only from the unpacked layer
		return false, nil
	case l.Whole:
		return true, nil
	}
	isHeld := slices.ContainsFunc(use.Chains, func(chain string) bool { return slices.Contains(l.Holds, chain) })
	return !use.Unpacking && !isHeld, nil
}

func (l *layer) addUser(name string) {
	if !slices.Contains(l.Users, name) {
		l.Users = append(l.Users[max(0, len(l.Users)+1-maxUsers):], name)
	}
}

// CheckSnapshotsUnused returns [ErrInUse] if containers run from the snapshots in dir, or containerd still lacks the
// blobs of layers.
func CheckSnapshotsUnused(dir string) error {
	layers, err := loadState(dir)
	if err != nil {
		return err
	}
	if unlock, err := lock(dir); err == nil { // without the service, no download would ever end
		_, layers = unlock(), nil
	}
	for _, l := range layers {
		if l.isAttached() && l.Broken == "" && !l.Delivered {
			return fmt.Errorf("%w: containerd has images that are still downloading", ErrInUse)
		}
	}
	table, err := os.ReadFile(mountTable)
	if strings.Contains(string(table), "upperdir="+mountpaths.SnapshotterDir(dir)+"/") {
		return fmt.Errorf("%w: containers are running", ErrInUse)
	}
	return err
}
