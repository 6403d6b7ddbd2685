package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestRemoveTaintAfterConcurrentChange(t *testing.T) {
	t.Parallel()
	removal := func(i int) string {
		return fmt.Sprintf(`{"op":"test","path":"/spec/taints/%d/key","value":"ours"},`+
			`{"op":"remove","path":"/spec/taints/%[1]d"}`, i)
	}
	steps := []struct {
		request string
		code    int
		taints  string
	}{
		{"GET ", 200, `{"key": "other"}, {"key": "ours"}`},
		{"PATCH [" + removal(1) + "]", 422, ""},
		{"GET ", 200, `{"key": "ours"}, {"key": "new"}, {"key": "ours"}`},
		{"PATCH [" + removal(2) + "," + removal(0) + "]", 200, ""},
		{"GET ", 200, `{"key": "new"}`},
	}
	var n atomic.Int32
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		step := steps[n.Add(1)-1]
		body, _ := io.ReadAll(r.Body)
		if got := r.Method + " " + string(body); got != step.request || r.Header.Get("Authorization") != "Bearer secret" {
			t.Errorf("got %s with %v, want %s", got, r.Header, step.request)
		}
		w.WriteHeader(step.code)
		fmt.Fprintf(w, `{"spec": {"taints": [%s]}}`, step.taints)
	})
	remove := func() error { return api.removeTaint(t.Context(), "m", "ours") }
	untilDone(t.Context(), testLog(t), remove)
	must(t, remove())
	if int(n.Load()) != len(steps) {
		t.Errorf("%d requests, want %d", n.Load(), len(steps))
	}
}

func TestZone(t *testing.T) {
	t.Parallel()
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		label := "other"
		if r.URL.Path == "/api/v1/nodes/cloud" {
			label = zoneLabel
		}
		fmt.Fprintf(w, `{"metadata": {"labels": {%q: "eu-1a"}}}`, label)
	})
	if zone, err := api.zone(t.Context(), "cloud"); zone != "eu-1a" || err != nil {
		t.Errorf("zone %q, %v", zone, err)
	}
	if _, err := api.zone(t.Context(), "metal"); !errors.Is(err, errNoZone) {
		t.Errorf("without a label: %v", err)
	}
	api.account = newDir(t, map[string]string{"token": "secret", "ca.crt": ""})
	if _, err := api.zone(t.Context(), "cloud"); err == nil {
		t.Error("the token went to an unverified server")
	}
}

func FuzzDecodeAnswer(f *testing.F) {
	f.Add(200, `{"spec": {"taints": [{"key": "a"}]}}`)
	f.Add(403, `{"details": {"name": "a"}}`)
	f.Fuzz(func(t *testing.T, code int, body string) {
		_ = scanForTaint(strings.NewReader(body), "a")
		_, err := decodeAnswer(code, strings.NewReader(body))
		if err == nil && code != 200 && code != 201 || errors.Is(err, errNotFound) && code != 404 {
			t.Errorf("status %d: %v", code, err)
		}
	})
}

func TestSecretIsCreatedOnce(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || r.URL.Path != "/api/v1/namespaces/ns/secrets" {
			t.Errorf("got %s %s", r.Method, r.URL)
		}
		n := requests.Add(1) - 1
		w.WriteHeader([]int{409, 201, 409}[n])
		fmt.Fprintf(w, `{"reason": %q}`, []string{"Conflict", "", "AlreadyExists"}[n])
	})
	for _, want := range []int32{2, 3} {
		must(t, runSecret(t.Context(), options{secret: "ns/site"}, api, testLog(t)))
		if requests.Load() != want {
			t.Errorf("%d requests, want %d", requests.Load(), want)
		}
	}
}
