package access

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

func load(t *testing.T, records kv.Bucket, isCached bool) *Repositories {
	t.Helper()
	r, err := LoadRepositories(records, func(kv.Txn, upstream.Ref) bool { return isCached })
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRestrictionLastsWhileCached(t *testing.T) {
	t.Parallel()
	records := new(kv.Mem)
	if err := load(t, records, true).Add(byTag); err != nil {
		t.Fatal(err)
	}
	if !load(t, records, true).Has(upstream.Ref{Host: "index.docker.io:443", Repo: byTag.Repo}) {
		t.Error("after a restart, another spelling of the name is not restricted")
	}
	if load(t, records, false).Has(byTag) || load(t, records, true).Has(byTag) {
		t.Error("a repository without images is still restricted")
	}
}

func TestLift(t *testing.T) {
	t.Parallel()
	records, other := new(kv.Mem), upstream.Ref{Host: "index.docker.io", Repo: byTag.Repo}
	r := load(t, records, true)
	if err := errors.Join(r.Add(byTag), r.Add(other), r.Lift(byTag)); err != nil || r.Has(other) || load(t, records, true).Has(other) {
		t.Errorf("it is still restricted: %v", err)
	}
	if err := r.Add(byTag); err != nil || !r.Has(other) || !load(t, records, true).Has(other) {
		t.Errorf("it is not restricted again: %v", err)
	}
}
