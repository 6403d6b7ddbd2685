package httpapi

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// askEngine is what a node does that asks the Docker Engine something for each fetch.
func askEngine(ctx context.Context, _ api.FetchRequest, _ func(api.Progress)) (api.Fetched, error) {
	dial, ok := LentEngine(ctx)
	if !ok {
		return api.Fetched{Loaded: "by the node's own"}, nil
	}
	c, err := dial(ctx)
	if err != nil {
		return api.Fetched{}, err
	}
	defer c.Close()
	if _, err := io.WriteString(c, "who is there?\n"); err != nil {
		return api.Fetched{}, err
	}
	said, err := bufio.NewReader(c).ReadString('\n')
	return api.Fetched{Loaded: said}, err
}

func TestLending(t *testing.T) {
	t.Parallel()
	h := (&fake{fetch: askEngine}).mux()
	socket := filepath.Join(t.TempDir(), "s")
	ln, err := ListenSocket(socket)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- Serve(ctx, ln, GuardSocket(h)) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	tcp := httptest.NewServer(guardTCP(h, "secret"))
	defer tcp.Close()
	addr := tcp.Listener.Addr().String()
	for name, c := range map[string]*api.Client{"socket": api.NewSocketClient(socket), "tcp": api.NewTCPClient(addr, "secret"), "in process": api.NewLocalClient(h)} {
		t.Run(name, func(t *testing.T) {
			defer c.Close()
			engine := func(context.Context) (net.Conn, error) {
				here, there := net.Pipe()
				go func() {
					defer there.Close()
					if said, err := bufio.NewReader(there).ReadString('\n'); err == nil {
						fmt.Fprintf(there, "the client's, asked %s", said)
					}
				}()
				return here, nil
			}
			lending, stop := c.Lending(t.Context(), engine)
			defer stop()
			want := "the client's, asked who is there?\n"
			if name == "in process" {
				want = "by the node's own"
			}
			var all sync.WaitGroup
			for range 4 { // each has connections of its own
				all.Go(func() {
					if got, err := lending.Fetch(t.Context(), api.FetchRequest{}, nil); err != nil || got.Loaded != want {
						t.Errorf("%q, %v", got.Loaded, err)
					}
				})
			}
			all.Wait()
			if got, err := c.Fetch(t.Context(), api.FetchRequest{}, nil); err != nil || got.Loaded != "by the node's own" {
				t.Errorf("without lending: %q, %v", got.Loaded, err)
			}
		})
	}
	t.Run("an engine that is not there", func(t *testing.T) {
		lending, stop := api.NewSocketClient(socket).Lending(t.Context(), func(context.Context) (net.Conn, error) { return nil, errors.New("nobody") })
		defer stop()
		if got, err := lending.Fetch(t.Context(), api.FetchRequest{}, nil); err == nil {
			t.Errorf("%q", got.Loaded)
		}
	})
	t.Run("without the token", func(t *testing.T) {
		res, err := http.Post("http://"+addr+"/api/v1/engine/x", "", strings.NewReader(""))
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if res.StatusCode != http.StatusUnauthorized {
			t.Errorf("status %s", res.Status)
		}
	})
}
