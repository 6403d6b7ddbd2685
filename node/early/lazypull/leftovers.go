package lazypull

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
)

// leftoverInterval is how often the node checks whether it can delete leftovers.
const leftoverInterval = time.Second

// A leftover is the tar of a layer that has been unmounted. Containers that started before keep reading it through a
// loop device, so deleting it would free nothing until they end.
type leftover struct {
	Image  string `json:"image"`
	Size   int64  `json:"size"`
	IsCopy bool   `json:"copy"` // the image's own blob is compressed, so only mounts need the tar

	pieces digest.Digest // names the partial file that only mounts have written, if any
	isHeld bool          // a loop device has the tar, and a record under seed.HeldKey protects it
}

func (s *Starter) loadLeftovers(tx kv.Txn) {
	for key, b := range tx.Each(seed.HeldKey, "") {
		left := leftover{isHeld: true}
		_ = json.Unmarshal(b, &left) // the tar of a damaged record is collected as usual
		if d := digest.Digest(key); image.CheckDigest(d) == nil {
			s.leftovers[d] = left
		}
	}
}

// isHeld reports whether the tar d is among the files of loop devices.
func (s *Starter) isHeld(d digest.Digest, loopFiles []string) bool {
	path := s.deps.Blobs.Path(d)
	resolved, err := filepath.EvalSymlinks(path)
	// The kernel names a file from the root of its mount, once the pod that opened it has ended.
	return err == nil && slices.ContainsFunc(loopFiles, func(file string) bool {
		return strings.HasSuffix(resolved, file) || strings.HasSuffix(file, resolved)
	})
}

// LoopFiles returns the files behind this machine's loop devices.
func LoopFiles() (files []string) {
	devices, _ := filepath.Glob("/sys/block/loop*/loop/backing_file") // the pattern is valid
	for _, device := range devices {
		if b, _ := os.ReadFile(device); len(b) > 1 { // it may have just been detached
			files = append(files, strings.TrimSuffix(string(b), "\n"))
		}
	}
	return files
}

// freeLeftovers deletes the copies that nothing reads any more, until the Starter stops. Garbage collection gets those
// that a crash leaves.
func (s *Starter) freeLeftovers() {
	for s.await(s.ctx, func() bool { return len(s.leftovers) > 0 }) == nil && retry.Sleep(s.ctx, leftoverInterval) {
		if copies := s.releaseLeftovers(s.deps.LoopFiles()); copies != nil {
			if err := s.deps.Discard(s.ctx, copies); err != nil && s.ctx.Err() == nil {
				s.log.Warn("cannot delete the tars of unmounted layers", "err", err)
			}
		}
	}
}

// releaseLeftovers forgets the leftovers that nothing reads, and returns the copies among them.
func (s *Starter) releaseLeftovers(loopFiles []string) (copies []digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for d, left := range s.leftovers {
		unprotect := func(tx kv.Txn) error { return tx.Delete(seed.HeldKey + d.String()) }
		if left.isHeld && (s.isHeld(d, loopFiles) || kv.MakeRoom(s.deps.Store, unprotect) != nil) {
			continue
		}
		if left.pieces != "" && s.pending[d] == nil &&
			s.deps.Blobs.DropPartial(left.pieces) == nil && !isMissing(s.deps.Blobs.Partial(left.pieces)) {
			continue // its space is still reserved
		}
		if left.IsCopy {
			copies = append(copies, d)
		}
		delete(s.leftovers, d)
	}
	return copies
}

// heldLayers lists the leftovers that only containers still need. The caller holds mu.
func (s *Starter) heldLayers() (all []api.MountStatus) {
	unmounted := maps.Clone(s.leftovers)
	for _, l := range s.layers {
		delete(unmounted, l.digest())
	}
	for _, d := range slices.Sorted(maps.Keys(unmounted)) {
		if left := unmounted[d]; left.isHeld {
			all = append(all, api.MountStatus{Image: left.Image, Digest: d.String(), Size: left.Size, State: api.MountWhole})
		}
	}
	return all
}
