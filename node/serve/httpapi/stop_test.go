package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// The node's user may stop it. A token is not enough.
func TestStopRequiresNodeOwner(t *testing.T) {
	t.Parallel()
	asked := make(chan struct{}, 1)
	h := new(fake).mux(func(m *Mux) { m.Stop(func() { asked <- struct{}{} }) })
	socket, err := ListenSocket(filepath.Join(t.TempDir(), "api.sock"))
	if err != nil {
		t.Fatal(err)
	}
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	done := make(chan error, 2)
	for ln, h := range map[net.Listener]http.Handler{socket: GuardSocket(h), tcp: guardTCP(h, "token")} {
		go func() { done <- Serve(ctx, ln, h) }()
	}
	program := api.NewTCPClient(tcp.Addr().String(), "token")
	defer program.Close()
	if err := program.Stop(t.Context()); !errors.Is(err, api.ErrNotYourNode) {
		t.Errorf("with a token: %v", err)
	}
	owner := api.NewSocketClient(socket.Addr().String())
	defer owner.Close()
	waiting, leave := context.WithCancel(t.Context())
	stopped := make(chan error, 1)
	go func() { stopped <- owner.Stop(waiting) }()
	<-asked
	end()
	if err := errors.Join(<-done, <-done); err != nil {
		t.Error(err)
	}
	select { // this process has not ended, as a node's would
	case err := <-stopped:
		t.Errorf("did not wait: %v", err)
	default:
	}
	leave()
	if err := <-stopped; !errors.Is(err, context.Canceled) {
		t.Errorf("waited for the end of the process: %v", err)
	}
	if len(asked) > 0 {
		t.Error("the token stopped it, too")
	}
}
