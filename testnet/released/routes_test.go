package released_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/released"
)

// A route that is there answers otherwise than one that never was: whatever it says of
// a request that it cannot read, it says something of its own.
func TestReleasedRoutes(t *testing.T) {
	t.Parallel()
	const file = "testdata/routes.txt"
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	n := start(t, filepath.Join(released.Unpack(t, "testdata/8170be9"), "a"))
	routes := withRoutes(strings.Split(strings.TrimSpace(string(b)), "\n"))
	if *update {
		if err := os.WriteFile(file, []byte(strings.Join(routes, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, route := range routes {
		if why := missing(t, n, route); why != "" {
			t.Errorf("%s is not served: %s", route, why)
		}
	}
	// And one that never was is found out.
	for _, route := range []string{"GET /api/v1/nothing", "DELETE /api/v1/status", "GET /nothing", "POST /healthz", "GET /v1/nothing", "PUT /api/v1/pins"} {
		if missing(t, n, route) == "" {
			t.Errorf("%s is said to be there", route)
		}
	}
}

// torrentFile is that of me/one:2 in the data of 8170be9.
const torrentFile = "sha256-aa71defde566a8166e735a90bb0d9d306b3017ebaafdf70954422e82a52f84ad.torrent"

var (
	wildcard = regexp.MustCompile(`\{\w+(\.\.\.)?\}`)
	above    = regexp.MustCompile(`^/(\w+/)?`) // where the paths that somebody answers begin
)

// withRoutes adds the declared routes, so that the test also finds one that has no handler.
func withRoutes(routes []string) []string {
	for pattern := range api.Endpoints {
		if strings.Contains(pattern, " ") { // otherwise it is a directory, or takes any method
			routes = append(routes, pattern)
		}
	}
	slices.Sort(routes)
	return slices.Compact(routes)
}

// missing says what an answer has of one to a path without a route; "" where there
// is one.
func missing(t *testing.T, n *running, route string) string {
	t.Helper()
	method, pattern, _ := strings.Cut(route, " ")
	path := strings.TrimSuffix(wildcard.ReplaceAllString(strings.Replace(pattern, "{file}", torrentFile, 1), "odd"), "{$}")
	var body string
	if method != http.MethodGet {
		body = "{" // so that nothing is done
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	status, answer, err := n.try(ctx, method, path, body)
	if errors.Is(err, context.DeadlineExceeded) {
		return "" // it waits for something, such as a use of the connection that it was lent
	}
	if err != nil {
		t.Fatal(err)
	}
	if status == http.StatusMethodNotAllowed {
		return "the method is not allowed"
	}
	never := above.FindString(path) + "never-was"
	neverStatus, neverAnswer := n.ask(t, method, never, body)
	if status == neverStatus && strings.ReplaceAll(string(answer), path, never) == string(neverAnswer) {
		return string(answer)
	}
	return ""
}
