package main

import (
	"net"
	"path/filepath"
	"testing"

	diffapi "github.com/containerd/containerd/api/services/diff/v1"
	"google.golang.org/grpc"
)

func TestCheckDiffer(t *testing.T) {
	t.Parallel()
	for _, hasDiffer := range []bool{false, true} {
		socket := filepath.Join(t.TempDir(), "s")
		must(t, checkDiffer(t.Context(), socket)) // as in a new installation
		listener, err := net.Listen("unix", socket)
		must(t, err)
		server := grpc.NewServer()
		t.Cleanup(server.Stop)
		if hasDiffer {
			diffapi.RegisterDiffServer(server, diffapi.UnimplementedDiffServer{})
		}
		go server.Serve(listener)
		if err := checkDiffer(t.Context(), socket); (err == nil) != hasDiffer {
			t.Errorf("with a differ: %t: got %v", hasDiffer, err)
		}
	}
}
