package mounts

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

// To settle a downloaded layer is to make it a complete one: containerd gets its blob, and its snapshots get the service's
// own tar. That also repairs a layer that was mounted on a false claim, because it relies only on the layer's digests.

// maxJudged limits the layers that are inflated at once.
const maxJudged = 3

var settleBackoff = retry.Backoff{Min: time.Second, Max: 5 * time.Minute}

// canSettle reports whether l is a layer of containerd whose blob is downloaded, and may match its diff ID.
func (l *layer) canSettle() bool {
	if !l.isAttached() || (!l.Whole && l.Broken == "") || errors.Is(l.settleErr, snapshotter.ErrWrongDiffID) {
		return false
	}
	_, err := os.Stat(l.Blob)
	return err == nil
}

// needsVerdict reports whether l is a layer of containerd whose blob is downloaded, but not verified.
func (l *layer) needsVerdict() bool {
	if !l.isAttached() || l.Whole || l.Broken != "" || l.verdict != nil || time.Now().Before(l.settleAt) {
		return false
	}
	_, err := os.Stat(l.Blob)
	return err == nil
}

// settleLayers judges and settles layers until ctx is done.
func (s *service) settleLayers(ctx context.Context) {
	for retry.Sleep(ctx, pollInterval) {
		s.mendOrphans(ctx)
		var g errgroup.Group
		g.SetLimit(maxJudged)
		for _, l := range s.copyLayers((*layer).needsVerdict) {
			g.Go(func() error {
				verdict, err := s.judge(ctx, l)
				s.recordVerdict(l, verdict, err)
				return nil
			})
		}
		_ = g.Wait() // the errors are recorded
		for _, l := range s.copyLayers((*layer).isDue) {
			s.recordSettled(l, s.settle(ctx, l))
		}
	}
}

func (s *service) recordVerdict(judged *layer, why string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.layers[judged.ID]
	if l == nil {
		_ = os.Remove(tarPath(s.Dir, judged.ID)) // it was pruned meanwhile
		return
	}
	l.recordAttempt(err, s.log)
	if l.Index == judged.Index && l.Pieces == judged.Pieces && l.Size == judged.Size && l.Packed == judged.Packed && err == nil {
		l.verdict = &why
	}
	s.changed = true
}

func (l *layer) isDue() bool { return l.canSettle() && time.Now().After(l.settleAt) }

// copyLayers returns copies of the layers that match, lowest first.
func (s *service) copyLayers(match func(*layer) bool) (all []*layer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.layers {
		if match(l) {
			all = append(all, new(*l))
		}
	}
	slices.SortFunc(all, func(a, b *layer) int { return cmp.Compare(len(a.Lowers), len(b.Lowers)) })
	return all
}

func (s *service) settle(ctx context.Context, l *layer) error {
	var errs []error
	if !l.Delivered {
		errs = append(errs, s.deliver(ctx, l))
	}
	linked, err := s.snapshots.Linked(ctx)
	for _, key := range linked[l.filesDir(s.Dir)] {
		if err := s.adopt(ctx, l, key); !errors.Is(err, snapshotter.ErrLowerPending) {
			errs = append(errs, err)
		}
	}
	return errors.Join(err, errors.Join(errs...))
}

// deliver gives l's blob to containerd. For a broken layer, it also records which images have it.
func (s *service) deliver(ctx context.Context, l *layer) error {
	f, err := l.open(l.Blob)
	if err != nil {
		return err
	}
	defer f.Close()
	containerd := snapshotter.Containerd(s.Containerd)
	blob := l.blob()
	var images []string
	for _, namespace := range l.Namespaces {
		if err := containerd.WriteBlob(ctx, namespace, blob, io.NewSectionReader(f, 0, blob.Size)); err != nil {
			return err
		}
		if l.Broken != "" {
			names, err := containerd.ImagesWith(ctx, namespace, digest.Digest(l.Chain))
			if err != nil {
				return err
			}
			images = append(images, names...)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if current := s.layers[l.ID]; current != nil && current.lastUsed.Equal(l.lastUsed) { // not attached again since
		for _, name := range images {
			current.addUser("image " + name)
		}
		current.Delivered, s.changed = true, true
	}
	return s.state.savePlanned(s.sorted())
}

// adopt makes the snapshot key, and the containers that already run from l, independent of the node's files.
func (s *service) adopt(ctx context.Context, l *layer, key string) error {
	t, err := s.ownTar(ctx, l)
	if err == nil {
		err = s.switchToOwnTar(l.ID)
	}
	if err != nil {
		return err
	}
	err = s.complete.CheckCapacity()
	if err == nil {
		err = s.snapshots.Adopt(ctx, key, t)
	}
	return unpackIfRefused(ctx, s.snapshots, key, t, err, s.log)
}

func (s *service) switchToOwnTar(id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.layers[id]
	if l == nil {
		return os.Remove(tarPath(s.Dir, id)) // it was pruned meanwhile
	}
	if !l.mounted || !l.Whole || l.readsOwnTar || !s.hasDevice(l) {
		return nil
	}
	return s.usePlain(l, func(file int) error { return changeLoop(l.Loop, file) })
}

func (s *service) recordSettled(settled *layer, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.layers[settled.ID]
	if l == nil {
		return
	}
	s.changed = s.changed || err != nil || l.settleErr != nil
	l.recordAttempt(err, s.log)
}

// recordAttempt notes the result of background work on l, and delays the next attempt after a failure.
func (l *layer) recordAttempt(err error, log *slog.Logger) {
	l.settleErr = err
	if err != nil {
		log.Warn("cannot store a complete layer for containerd", "digest", l.Digest, "err", err)
		l.settlePause = settleBackoff.Next(l.settlePause)
		l.settleAt = time.Now().Add(l.settlePause)
	}
}
