package notify

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
)

func pushAt(host, instance string) Event {
	e := ev(views.ActionPush, manifestType, "me/app", "1", "m", 0)
	e.Request.Host, e.Source.InstanceID = host, instance
	return e
}

func TestRowsByRegistry(t *testing.T) {
	t.Parallel()
	type pushes = map[string]int64
	for name, c := range map[string]struct {
		stored int64 // pushes that an earlier version counted
		events []Event
		want   pushes
	}{
		"two registries":          {0, []Event{pushAt("a", "1"), pushAt("b:5000", "2")}, pushes{"me/app": 1, "b:5000/me/app": 1}},
		"replicas":                {0, []Event{pushAt("a", "1"), pushAt("A:443", "2")}, pushes{"me/app": 2}},
		"two names and a restart": {0, []Event{pushAt("a", "1"), pushAt("b", "1"), pushAt("b", "2")}, pushes{"me/app": 3}},
		"no host":                 {0, []Event{pushAt("", ""), pushAt("a", ""), pushAt("", "")}, pushes{"me/app": 3}},
		"stored counts":           {5, []Event{pushAt("a", "1"), pushAt("b", "2")}, pushes{"me/app": 6, "b/me/app": 1}},
		"IPv6": {0, []Event{pushAt("a", "1"), pushAt("[::1]:5000", "2")},
			pushes{"me/app": 1, registryName("[::1]:5000") + "/me/app": 1}},
	} {
		t.Run(name, func(t *testing.T) {
			bucket := &kv.Mem{}
			if c.stored > 0 {
				old := repoRecord{Name: "me/app", Pushes: c.stored}
				if err := bucket.Update(func(tx kv.Txn) error { return save(tx, repoPrefix+old.Name, old) }); err != nil {
					t.Fatal(err)
				}
			}
			for _, e := range c.events {
				receive(t, open(t, bucket, Config{}), e)
			}
			s := open(t, bucket, Config{})
			s.Observe(t.Context(), pushOf("1"))
			c.want["this-node/me/app"] = 1
			page, err := s.Repositories(t.Context(), api.StatsRequest{})
			if err != nil {
				t.Fatal(err)
			}
			got := pushes{}
			for _, r := range page.Repositories {
				got[r.Name] = detail(t, s, r.Registry+"/me/app").Pushes
			}
			if d := cmp.Diff(c.want, got); d != "" {
				t.Errorf("-want +got\n%s", d)
			}
		})
	}
}

func TestDeletionCountsOnce(t *testing.T) {
	t.Parallel()
	deletion := func(request, digest, tag string) Event {
		e := ev(views.ActionDelete, "", "", "", "", 10)
		e.Request, e.Target = Request{ID: request, Host: "test"}, Target{Repository: "me/app", Digest: digest, Tag: tag}
		return e
	}
	m := digestOf("m")
	for name, c := range map[string]struct {
		events []Event
		want   int64
	}{
		"distribution": {[]Event{deletion("a", m, ""), deletion("a", "", "1"), deletion("a", "", "2")}, 1},
		"Harbor":       {[]Event{deletion("", m, "1"), deletion("", m, "2")}, 1},
		"two tags":     {[]Event{deletion("", "", "1"), deletion("", "", "2")}, 2},
		"interleaved":  {[]Event{deletion("a", m, ""), deletion("b", digestOf("n"), ""), deletion("a", "", "1")}, 2},
	} {
		s := open(t, &kv.Mem{}, Config{})
		receive(t, s, pushAt("live", ""), pushAt("test", ""))
		for _, e := range c.events {
			receive(t, s, e)
		}
		if d := detail(t, s, "test/me/app"); d.Deletes != c.want || d.History[0].Deletes != c.want || d.ByTag[0].Deleted.IsZero() {
			t.Errorf("%s: got %+v, want %d deletions", name, d, c.want)
		}
		if d := detail(t, s, "me/app"); d.Deletes != 0 || !d.ByTag[0].Deleted.IsZero() {
			t.Errorf("%s: the other registry has %+v", name, d)
		}
	}
}

func TestVendorsAreKeptApart(t *testing.T) {
	t.Parallel()
	s := open(t, &kv.Mem{}, Config{})
	for _, n := range notices {
		postNotice(s, "secret", strings.Replace(n.body, `"html_url":""`, `"html_url":"https://git.example/team"`, 1))
	}
	for _, host := range []string{
		"harbor.example", "quay.io", "docker.io", "ghcr.io", "git.example", "demo.azurecr.io",
		"123456789012.dkr.ecr.us-west-2.amazonaws.com",
	} {
		if d := detail(t, s, host+"/team/app"); d.Registry != host || d.Pushes == 0 {
			t.Errorf("%s has %+v", host, d.RepositoryStats)
		}
	}
}

func FuzzRegistryName(f *testing.F) {
	for _, seed := range []string{"https://A.example:443/x", "[::1]:5000", ownRegistry, "a b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, link string) {
		if name := registryName(hostIn(link)); name == ownRegistry || name != "" && checkRepository(name+"/app") != nil {
			t.Errorf("%q is called %q", link, name)
		}
	})
}
