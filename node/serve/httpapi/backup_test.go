package httpapi

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

type noBackups struct{}

func (noBackups) Backup(_ context.Context, w io.Writer, images api.BackupImages) error {
	if images == api.AllImages {
		return api.ErrNoSpace
	}
	_, err := io.WriteString(w, "everything")
	return err
}

// Backups contain private keys, so they are served over the socket and in process, but never over TCP.
func TestBackupRefusedOverTCP(t *testing.T) {
	t.Parallel()
	h := new(fake).mux(func(m *Mux) { m.Backups(noBackups{}, nil) })
	socket, err := ListenSocket(filepath.Join(t.TempDir(), "api.sock"))
	if err != nil {
		t.Fatal(err)
	}
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 2)
	for ln, h := range map[net.Listener]http.Handler{socket: GuardSocket(h), tcp: guardTCP(h, "token")} {
		go func() { done <- Serve(ctx, ln, h) }()
	}
	defer func() {
		stop()
		if err := errors.Join(<-done, <-done); err != nil {
			t.Error(err)
		}
	}()
	for name, tt := range map[string]struct {
		client *api.Client
		want   error
	}{
		"socket":     {api.NewSocketClient(socket.Addr().String()), nil},
		"in process": {api.NewLocalClient(h), nil},
		"TCP":        {api.NewTCPClient(tcp.Addr().String(), "token"), api.ErrKeysAsked},
	} {
		defer tt.client.Close()
		body, err := tt.client.Backup(t.Context(), false)
		if !errors.Is(err, tt.want) {
			t.Errorf("%s: error %v, want %v", name, err, tt.want)
		}
		if err != nil {
			continue
		}
		if b, err := io.ReadAll(body); err != nil || string(b) != "everything" {
			t.Errorf("%s: got %q, %v", name, b, err)
		}
		_ = body.Close()
		if _, err := tt.client.Backup(t.Context(), true); !errors.Is(err, api.ErrNoSpace) {
			t.Errorf("%s: an error before the first byte is %v", name, err)
		}
	}
}
