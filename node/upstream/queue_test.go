package upstream

import (
	"net/http"
	"testing"

	"github.com/opencontainers/go-digest"
)

// The WithQueue callback reports the start and end of a wait, and only for requests that wait.
func TestQueue(t *testing.T) {
	t.Parallel()
	ref := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("content")) })
	c := newClient(t, Config{PerHost: 1})
	d := digest.FromString("content")
	began, ended := make(chan struct{}), make(chan struct{})
	ctx := WithQueue(t.Context(), func() func() {
		close(began)
		return func() { close(ended) }
	})
	first, err := c.Blob(ctx, ref, d, 0, 7)
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-began:
		t.Fatal("the first one waits")
	default:
	}
	go func() {
		<-began
		_ = first.Close()
	}()
	second, err := c.Blob(ctx, ref, d, 0, 7)
	if err != nil {
		t.Fatal(err)
	}
	<-ended
	_ = second.Close()
}
