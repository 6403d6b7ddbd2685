package patchcache

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
)

type fixture struct {
	*testing.T
	blobs     *blobs.Store
	cache     *Cache
	scheduler *Scheduler
	maker     *Maker
}

// run calls test in virtual time, with a running Maker.
func run(t *testing.T, test func(*fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store, err := blobs.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		f := &fixture{T: t, blobs: store, cache: New(filepath.Join(t.TempDir(), "patches"), store), scheduler: NewScheduler()}
		f.maker = NewMaker(f.cache, store, f.scheduler, slog.New(slog.DiscardHandler))
		go f.maker.Run(t.Context())
		test(f)
	})
}

// layer stores noise, in which the version changes a byte.
func (f *fixture) layer(seed, version byte) digest.Digest {
	b := make([]byte, 20_000)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	b[1000] = version
	d := digest.FromBytes(b)
	if err := f.blobs.Put(f.Context(), d, int64(len(b)), bytes.NewReader(b)); err != nil {
		f.Fatal(err)
	}
	return d
}

func (f *fixture) make(base, target digest.Digest) Pair {
	<-f.maker.Request(Pair{base, target})
	return Pair{base, target}
}

func (f *fixture) files() []string {
	files, _ := filepath.Glob(filepath.Join(f.cache.dir, "*"))
	return files
}

func anyLayer(digest.Digest) bool { return true }

func TestChain(t *testing.T) {
	run(t, func(f *fixture) {
		var v []digest.Digest
		for i := range MaxChain + 2 {
			v = append(v, f.layer(1, byte(i)))
			if i > 0 {
				f.make(v[i-1], v[i])
			}
		}
		f.make(v[1], v[0]) // a cycle
		notSecond := func(d digest.Digest) bool { return d != v[1] }
		for name, c := range map[string]struct {
			chain []Step
			want  int
		}{
			"direct":           {f.cache.Chain(v[2], v[:2], anyLayer), 1},
			"longest":          {f.cache.Chain(v[MaxChain], v[:1], anyLayer), MaxChain},
			"too long":         {f.cache.Chain(v[MaxChain+1], v[:1], anyLayer), 0},
			"forbidden middle": {f.cache.Chain(v[2], v[:1], notSecond), 0},
			"after a restart":  {New(f.cache.dir, f.blobs).Chain(v[2], v[:1], anyLayer), 2},
		} {
			if len(c.chain) != c.want {
				f.Errorf("%s: got %d patches, want %d", name, len(c.chain), c.want)
			}
		}
	})
}

func TestPlanTriesBasesUntilOneFits(t *testing.T) {
	run(t, func(f *fixture) {
		target, bases := f.layer(1, 2), []digest.Digest{f.layer(2, 1), f.layer(1, 1), f.layer(1, 0)}
		release := f.scheduler.Hold()
		f.maker.Prepare(func(context.Context) []Task { return []Task{{target, bases}} })
		time.Sleep(time.Minute)
		if files := f.files(); len(files) > 0 {
			f.Errorf("%q were made during a hold", files)
		}
		release()
		time.Sleep(2 * linger)
		_, isMade := f.cache.Step(Pair{bases[1], target})
		if !f.cache.IsUnrelated(Pair{bases[0], target}) || !isMade || f.cache.IsKnown(Pair{bases[2], target}) {
			f.Errorf("the files are %q", f.files())
		}
	})
}

func TestPatchesGoWithTheirLayers(t *testing.T) {
	run(t, func(f *fixture) {
		first, second, third := f.layer(1, 1), f.layer(1, 2), f.layer(1, 3)
		f.make(first, second)
		f.make(second, third)
		f.make(first, third)
		if err := f.blobs.Delete(second); err != nil {
			f.Fatal(err)
		}
		time.Sleep(sweepInterval + time.Second)
		if files := f.files(); len(files) != 1 {
			f.Errorf("%q are left", files)
		}
	})
}

func TestDamageIsNotPassedOn(t *testing.T) {
	run(t, func(f *fixture) {
		p := f.make(f.layer(1, 1), f.layer(1, 2))
		content, err := os.ReadFile(f.files()[0])
		content[len(content)-1]++
		if err := errors.Join(err, os.WriteFile(f.files()[0], content, 0o600)); err != nil {
			f.Fatal(err)
		}
		time.Sleep(2 * checkTTL)
		if _, ok := f.cache.Step(p); ok || len(f.files()) > 0 {
			f.Error("a damaged patch is kept")
		}

		base := f.layer(1, 3)
		content, err = os.ReadFile(f.blobs.Path(base))
		content[0]++
		if err := errors.Join(err, os.Remove(f.blobs.Path(base)), os.WriteFile(f.blobs.Path(base), content, 0o600)); err != nil {
			f.Fatal(err)
		}
		if f.cache.IsKnown(f.make(base, p.Target)) {
			f.Error("a patch is made from a damaged base")
		}
	})
}

func TestLeastRecentlyUsedGoes(t *testing.T) {
	run(t, func(f *fixture) {
		pairs := []Pair{f.make(f.layer(1, 1), f.layer(1, 2)), f.make(f.layer(1, 2), f.layer(1, 3))}
		time.Sleep(time.Second)
		step, _ := f.cache.Step(pairs[0])
		file, err := f.cache.Open(step.Pair, step.Hash)
		if err := errors.Join(err, file.Close()); err != nil {
			f.Fatal(err)
		}
		f.cache.entries[pairs[1]].size = maxBytes - step.Size
		pairs = append(pairs, f.make(f.layer(1, 3), f.layer(1, 4)))
		if left := slices.DeleteFunc(slices.Clone(pairs), func(p Pair) bool { return !f.cache.IsKnown(p) }); len(left) != 2 || left[1] != pairs[2] {
			f.Errorf("%v of %v are left", left, pairs)
		}
	})
}

func TestOldestPlansAreDropped(t *testing.T) {
	run(t, func(f *fixture) {
		var ran []int
		release := f.scheduler.Hold()
		for i := range 2 * maxPlans {
			f.maker.Prepare(func(context.Context) []Task {
				ran = append(ran, i)
				return nil
			})
			synctest.Wait()
		}
		release()
		time.Sleep(2 * linger)
		synctest.Wait()
		if len(ran) != maxPlans+1 || ran[1] != maxPlans {
			f.Errorf("the plans %v ran, want the first and the last %d", ran, maxPlans)
		}
	})
}

// holdingDisk begins a hold, as a push does, once a job has scratch space.
type holdingDisk struct {
	*blobs.Store
	scheduler *Scheduler
}

func (d holdingDisk) NewScratch(ctx context.Context) (*blobs.Scratch, context.Context) {
	d.scheduler.Hold()
	return d.Store.NewScratch(ctx)
}

func TestPausedMakerGivesUpItsSpace(t *testing.T) {
	run(t, func(f *fixture) {
		p, scheduler := Pair{f.layer(1, 1), f.layer(1, 2)}, NewScheduler()
		paused := NewMaker(f.cache, holdingDisk{f.blobs, scheduler}, scheduler, f.maker.log)
		go paused.Run(f.Context())
		done := paused.Request(p)
		synctest.Wait()
		f.blobs.ReclaimScratch(1 << 60)
		<-done
		if files := f.files(); len(files) > 0 {
			f.Errorf("%q are left", files)
		}
		if _, ok := f.cache.Step(f.make(p.Base, p.Target)); !ok {
			f.Error("the patch is not made later")
		}
	})
}

func TestWaitingBaseGivesUpItsSpace(t *testing.T) {
	run(t, func(f *fixture) {
		p := f.make(f.layer(1, 1), f.layer(1, 2))
		step, _ := f.cache.Step(p)
		base := NewRestorer(f.cache, f.blobs, f.scheduler).Prepare(p.Base)
		defer base.Close()
		synctest.Wait()
		f.blobs.ReclaimScratch(1 << 60)
		err := base.Restore(f.Context(), step, bytes.NewReader(nil), filepath.Join(f.TempDir(), "layer"), time.Minute)
		if !errors.Is(err, blobs.ErrNoScratch) {
			f.Errorf("Restore = %v, want %v", err, blobs.ErrNoScratch)
		}
	})
}

func TestRestoreNeedsRoom(t *testing.T) {
	run(t, func(f *fixture) {
		p, r := f.make(f.layer(1, 1), f.layer(1, 2)), NewRestorer(f.cache, f.blobs, f.scheduler)
		step, _ := f.cache.Step(p)
		restore := func() error {
			saved, err := f.cache.Open(p, step.Hash)
			if err != nil {
				return err
			}
			defer saved.Close()
			base := r.Prepare(p.Base)
			defer base.Close()
			return base.Restore(f.Context(), step, saved, filepath.Join(f.TempDir(), "layer"), time.Minute)
		}
		if err := restore(); err != nil || !r.Fits([]Step{step}) {
			f.Errorf("on an empty disk, got %v", err)
		}
		f.blobs.SetLimits(blobs.Limits{KeepFree: 1 << 60}, nil)
		if err := restore(); err == nil || r.Fits([]Step{step}) {
			f.Error("it takes the space that must stay free")
		}
	})
}
