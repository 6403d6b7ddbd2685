package main

import (
	"fmt"
	"net"
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node/api/revision"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

func TestRemoveWithOldestNode(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/version", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"version":"devel","revision":%d}`, revision.Oldest)
	})
	mux.HandleFunc("DELETE /api/v1/images", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"ref":%q}`, r.FormValue("image"))
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":{"code":"bad_request","message":"bad request: no such route"}}`)
	})
	n := &revisionNode{home: t.TempDir()}
	l, err := net.Listen("unix", datadir.SocketPath(n.home))
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{Handler: mux}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close() })

	out, code := n.run(t, "rm -o name reg.example/a:1 reg.example/b:1")
	if want := "reg.example/a:1\nreg.example/b:1\n"; out != want || code != 0 {
		t.Errorf("rm printed %q and exited with %d, want %q and 0", out, code, want)
	}
}
