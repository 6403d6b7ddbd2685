package loader

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// A compromised node cannot make Docker pull from another registry. The loader does not even connect to Docker.
func TestForeignNamesAreRefused(t *testing.T) {
	t.Parallel()
	cfg := Config{Registry: "localhost:5000", Find: func() (engine.Place, error) { return engine.Place{}, errors.New("no Docker here") }}
	for name, want := range map[string]string{
		"localhost:5000/alice/app:1":             api.LoadNoEngine,
		"localhost:5000/quay.io/org/app:1":       api.LoadNoEngine,
		"postgres:17":                            api.LoadFailed,
		"evil.example/localhost:5000/app":        api.LoadFailed,
		"localhost:50001/alice/app:1":            api.LoadFailed,
		"localhost:5000.evil.example/app":        api.LoadFailed,
		"localhost:5000/../library/postgres":     api.LoadFailed,
		"localhost:5000/app:1&fromSrc=http://x/": api.LoadFailed,
		"localhost:5000":                         api.LoadFailed,
	} {
		got := runJob(t.Context(), cfg, api.LoadJob{ID: "1", Name: name}, func() { t.Errorf("%s is pulled", name) }, slog.New(slog.DiscardHandler))
		if got.State != want || want == api.LoadFailed && !strings.Contains(got.Why, "only from localhost:5000") {
			t.Errorf("%s: %+v, want %s", name, got, want)
		}
	}
}

func TestRegistryName(t *testing.T) {
	t.Parallel()
	for listens, want := range map[string]string{
		"127.0.0.1:5000": "localhost:5000", ":5000": "localhost:5000", "0.0.0.0:443": "localhost:443", "[::]:5000": "localhost:5000",
		"localhost:5001": "localhost:5001", "127.0.0.2:5000": "127.0.0.2:5000", "10.0.3.7:5000": "hub.example:5000", "": "",
	} {
		if got := RegistryName(listens, []string{"hub.example"}); got != want {
			t.Errorf("%q is called %q, want %q", listens, got, want)
		}
	}
}
