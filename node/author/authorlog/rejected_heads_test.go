package authorlog

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestRejectedHeadFailsVerdict(t *testing.T) {
	t.Parallel()
	stores := authortest.OpenStores(t)
	cfg := fixtureConfig{Quota: quota.Config{WorkBits: -1, Base: quota.Room{Entries: 2, Bytes: 1 << 20}}}
	x, author := open(t, stores, cfg), authortest.NewAuthor(t)
	claim := ledger.Claim{Proved: author.Release(t, "1", authortest.FakeInfohash)}
	authortest.ImportLog(t, x.Ledger, author)
	want := func(when string, accepted bool) {
		t.Helper()
		if v := x.Validator.Verdict(t.Context(), claim); v.Accepted != accepted {
			t.Fatalf("%s: %+v", when, v)
		}
	}
	head := author.Release(t, "2", authortest.FakeInfohash)

	forged := *head
	forged.Checkpoint = authortest.NewAuthor(t).Release(t, "2", authortest.FakeInfohash).Checkpoint
	x.Validator.recordRejectedHead(&forged)
	want("after a forged head", true)

	x.Syncer.ValidateGossip(t.Context(), "peer", head.Encode())
	want("after a head over quota", false)
	x = open(t, stores, cfg)
	want("after a restart", false)

	if _, err := x.Ledger.Extend(t.Context(), author.ID, 2, [][]byte{head.Entry}, head.Checkpoint); err != nil {
		t.Fatal(err)
	}
	want("with the whole log", true)
}

func TestQuotaWarning(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		log  quota.Log
		want string
	}{
		{quota.Log{WorkBits: 18, Entries: 6399}, ""},
		{quota.Log{WorkBits: 18, Entries: 6400}, "is 8000 entries"},
		{quota.Log{WorkBits: 18, Entries: 10, Bytes: 15 << 20}, "is 8000 entries"},
		{quota.Log{WorkBits: 22, Entries: 6400}, ""},
		{quota.Log{WorkBits: 18, Entries: 1_900_000}, "with an alias"},
		{quota.Log{Entries: 1}, ""},
	} {
		got := quotaWarning(c.log, quota.Config{}.WithDefaults())
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q, want %q", c.log, got, c.want)
		}
	}
}
