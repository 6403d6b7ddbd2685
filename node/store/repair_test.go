package store

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
	"github.com/dockchains/dockchain/node/store/loss"
)

// randomHistory returns a crashed database with tables on several levels, and what it holds.
func randomHistory(t *testing.T, r *rand.Rand) (dir string, model map[string]string) {
	dir, model = t.TempDir(), map[string]string{}
	for round, rounds := 0, 2+r.IntN(3); round < rounds; round++ {
		s, err := OpenQuiet(dir, testLog(t))
		succeed(t, err)
		for range 20 {
			succeed(t, s.Registry().Update(func(tx kv.Txn) (err error) {
				for range 1 + r.IntN(60>>round) {
					key := fmt.Sprintf("tag/app:%d", r.IntN(600))
					value := strings.Repeat(digest.FromString(fmt.Sprint(r.Int())).String(), 1+r.IntN(30)/29*20)
					if model[key] = value; r.IntN(5) > 0 {
						err = errors.Join(err, tx.Set(key, []byte(value)))
					} else {
						delete(model, key)
						err = errors.Join(err, tx.Delete(key))
					}
				}
				return err
			}))
		}
		if round > 0 {
			awaitFlush(s)
			dir = damagetest.Copy(t, dir)
		}
		succeed(t, s.Close())
	}
	return dir, model
}

func awaitFlush(s *Store) {
	for _, logs := s.disk.unflushed(); logs > 1; _, logs = s.disk.unflushed() {
		runtime.Gosched()
	}
}

func registryRecords(t *testing.T, dir string) map[string]string {
	t.Helper()
	s, err := OpenQuiet(dir, testLog(t))
	succeed(t, err)
	all := map[string]string{}
	succeed(t, s.Registry().View(func(tx kv.Txn) error {
		for key, value := range tx.Each("", "") {
			all[key] = string(value)
		}
		return nil
	}), s.Close())
	return all
}

func TestRepairAgreesWithModel(t *testing.T) {
	t.Parallel()
	seeds := 1
	if os.Getenv("DOCKCHAIN_NIGHTLY") != "" {
		seeds = 30
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		intact, model := randomHistory(t, r)
		for range 12 {
			dir := damagetest.Copy(t, intact)
			way, where := damagetest.Randomly(t, r, filepath.Join(dir, "records"))
			if err := Repair(dir, testLog(t)); err != nil {
				t.Fatalf("seed %d, %s %s: %v", seed, way, where, err)
			}
			lost, err := loss.Read(dir)
			succeed(t, err)
			got, differences := registryRecords(t, dir), 0
			for i := range 600 {
				key := fmt.Sprintf("tag/app:%d", i)
				if got[key] == model[key] {
					continue
				}
				differences++
				isReported := lost.MayHave(registryPrefix+key) && (got[key] == "" || lost.HasOutdated)
				if way == "flipped" || !isReported && !(lost.IsBehind && strings.Contains(where, ".mem")) {
					t.Fatalf("seed %d, %s %s: %s is %.20q, and was %.20q", seed, way, where, key, got[key], model[key])
				}
			}
			if isLocal := way == "overwritten" || way == "zeroed sector"; isLocal && differences > 100 {
				t.Errorf("seed %d, %s %s: %d records differ", seed, way, where, differences)
			}
			succeed(t, os.RemoveAll(dir))
		}
	}
}

func TestInterruptedRepairContinues(t *testing.T) {
	t.Parallel()
	repaired, model := randomHistory(t, rand.New(rand.NewPCG(1, 1)))
	damagetest.Apply(t, "missing", filepath.Join(repaired, "records", "MANIFEST"))
	damaged := damagetest.Copy(t, repaired)
	succeed(t, Repair(repaired, testLog(t)))
	lost, err := loss.Read(repaired)
	succeed(t, err, os.RemoveAll(filepath.Join(repaired, "records", lost.SetAside)))
	renames := [][2]string{{unfinishedRepairDir, repairDir}}
	old, _ := os.ReadDir(filepath.Join(damaged, "records"))
	for _, f := range old {
		renames = append(renames, [2]string{f.Name(), "repair/old/" + f.Name()})
	}
	renames = append(renames, [2]string{"repair/old", lost.SetAside})
	fresh, _ := os.ReadDir(filepath.Join(repaired, "records"))
	for _, f := range fresh {
		renames = append(renames, [2]string{"repair/records/" + f.Name(), f.Name()})
	}
	records := filepath.Join(damaged, "records")
	succeed(t, os.Mkdir(filepath.Join(repaired, oldFilesDir), 0o700), os.Rename(repaired, filepath.Join(records, unfinishedRepairDir)))
	for _, next := range renames {
		dir := damagetest.Copy(t, damaged)
		succeed(t, Repair(dir, testLog(t)))
		aside, _ := filepath.Glob(filepath.Join(dir, "records", "damaged-*", "*"))
		if !maps.Equal(registryRecords(t, dir), model) || len(aside) != len(old) {
			t.Errorf("killed before moving %s: the records differ, or only these are set aside: %q", next[0], aside)
		}
		succeed(t, os.RemoveAll(dir), os.Rename(filepath.Join(records, next[0]), filepath.Join(records, next[1])))
	}
}

func TestCopyOfOpenDatabaseIsBehind(t *testing.T) {
	t.Parallel()
	s := open(t)
	succeed(t, setRecord(s.Registry(), "early", "1"))
	dir := damagetest.Copy(t, s.disk.dir)
	succeed(t, setRecord(s.Registry(), "late", "2"))
	write(t, filepath.Join(dir, watermarkFile), string(encodeWatermark(readWatermark(s.disk.dir))))
	got := registryRecords(t, dir)
	if lost, err := loss.Read(dir); err != nil || !lost.IsBehind || !lost.IsEmpty() || len(got) != 1 {
		t.Errorf("got %v, %+v, %v", got, lost, err)
	}
}

func TestRefillAddsOnlyLostRecords(t *testing.T) {
	t.Parallel()
	s := open(t)
	lost := loss.Loss{Set: loss.Set{Gaps: []loss.Gap{{Ranges: []loss.Range{{From: "registry/b", To: "registry/c"}}}}}}
	succeed(t, lost.Write(s.disk.dir), setRecord(s.Registry(), "c", "new"))
	keys := []string{"a", "b", "c", "d"}
	added, err := s.Refill(func() (key string, _ []byte, _ error) {
		if len(keys) == 0 {
			return "", nil, io.EOF
		}
		key, keys = keys[0], keys[1:]
		return registryPrefix + key, []byte("old"), nil
	})
	succeed(t, err, s.Close())
	if got := registryRecords(t, s.disk.dir); len(added) != 1 || !maps.Equal(got, map[string]string{"b": "old", "c": "new"}) {
		t.Errorf("added %q, and has %v", added, got)
	}
}
