package main

import (
	"context"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
)

func TestStrictShutdown(t *testing.T) {
	t.Parallel()
	const own = "ghcr.io/dockchain:1"
	const strict = `"--strict", "--image=x"`
	template := func(image, args string) string {
		return `{"spec": {"template": {"spec": {"containers": [{"image": "` + image + `", "args": [` + args + `]}]}}}}`
	}
	for name, c := range map[string]struct {
		image      string
		code       int
		body       string
		ghcr, quay bool // whether they stay strict
	}{
		"restart":             {own, 200, template(own, strict), true, true},
		"new image":           {own, 200, template("ghcr.io/dockchain:2", strict), false, true},
		"new image, no flag":  {"", 200, template("ghcr.io/dockchain:2", strict), true, true},
		"prepulled":           {own, 200, template("ghcr.io/dockchain:2", `"--strict"`), true, true},
		"no longer strict":    {own, 200, template("typo", ""), false, false},
		"namespace deleted":   {own, 200, template(own, strict), false, false},
		"uninstalled":         {own, 404, `{"status": "Failure", "details": {"name": "set"}}`, false, false},
		"being deleted":       {own, 200, `{"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}}`, false, false},
		"404 from a balancer": {own, 404, "no such page", true, true},
		"forbidden":           {own, 403, `{"details": {"name": "set"}}`, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newMachine(t, nil, "--strict", "--daemonset=ns/set", "--image="+c.image)
			ca, err := o.probe(t.Context())
			must(t, err)
			_, err = o.hosts.Mirror(ca)
			must(t, err)
			ctx, giveUp := context.WithCancel(t.Context())
			defer giveUp()
			var asked atomic.Bool
			api := serve(t, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/api/v1/namespaces/ns" {
					if name == "namespace deleted" {
						io.WriteString(w, `{"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}}`)
					}
					return
				}
				if asked.Swap(true) || r.URL.Path != "/apis/apps/v1/namespaces/ns/daemonsets/set" {
					giveUp()
				}
				w.WriteHeader(c.code)
				io.WriteString(w, c.body)
			})
			must(t, shutDown(ctx, o, api, nil, testLog(t)))
			if ghcr, quay := asksNode(o, "ghcr.io"), asksNode(o, "quay.io"); ghcr != c.ghcr || quay != c.quay {
				t.Errorf("strict for ghcr.io: %v, for quay.io: %v", ghcr, quay)
			}
			if _, err := o.hosts.Mirror(nil); c.quay && (err != nil || !asksNode(o, "ghcr.io")) {
				t.Errorf("the next pod does not end the exception before its node is up: %v", err)
			}
		})
	}
}

func TestRegistryOf(t *testing.T) {
	t.Parallel()
	for image, want := range map[string]string{
		"app:1.0": "docker.io", "me/app": "docker.io", "index.docker.io/me/app": "docker.io",
		"localhost/app": "localhost", "lan:5000/app": "lan:5000",
	} {
		if got := registryOf(image); got != want {
			t.Errorf("registryOf(%q) = %q, want %q", image, got, want)
		}
	}
}
