package forward

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
)

// An entry that an endpoint refuses for ever, as Loki does those that are too old, is left out and
// counted, and the rest arrives.
func TestRefusedEntriesAreLeftOut(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusBadRequest, http.StatusUnprocessableEntity, http.StatusInternalServerError} {
		r := newReceiver(t, func(_ int, body []byte) int {
			for _, bad := range []string{`"web-0"`, `"web-1"`, `"web-77"`} {
				if bytes.Contains(body, []byte(bad)) {
					return status
				}
			}
			return 200
		})
		j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
		s := open(t, j, &kv.Mem{}, Endpoint{Name: "x", URL: r.URL, Backoff: quick, Threshold: 1000})
		happen(t, j, 0, 100)
		running(t, s)
		await(t, "all others to be told", func() bool { return s.Stats()[0].Behind == 0 })
		want := slices.DeleteFunc(namesOf(0, 100), func(name string) bool { return name == "web-0" || name == "web-1" || name == "web-77" })
		got := r.names()
		got = slices.DeleteFunc(got[:len(got)-1], func(name string) bool { return name == "web-99" }) // it also showed that the endpoint is well
		if d := cmp.Diff(want[:len(want)-1], got); d != "" {
			t.Errorf("%d: -want +got\n%s", status, d)
		}
		if st := s.Stats()[0]; st.Refused != 3 || st.Delivered != 97 {
			t.Errorf("%d: %+v", status, st)
		}
	}
}

// If an endpoint rejects everything, no entry is skipped, so a misconfiguration loses nothing.
func TestEndpointThatRefusesAll(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusNotFound, http.StatusServiceUnavailable} {
		r := newReceiver(t, func(n int, _ []byte) int {
			if n < 30 {
				return status
			}
			return 200
		})
		j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
		s := open(t, j, &kv.Mem{}, Endpoint{Name: "x", URL: r.URL, Backoff: quick, Threshold: 1000})
		happen(t, j, 0, 10)
		running(t, s)
		await(t, "all to be told", func() bool { return s.Stats()[0].Behind == 0 })
		got := r.names()
		slices.Sort(got)
		if d := cmp.Diff(namesOf(0, 10), slices.Compact(got)); d != "" {
			t.Errorf("%d: -want +got\n%s", status, d)
		}
	}
}

// An endpoint that rejects batches gets single events, and configured headers override the defaults.
func TestSingleEvents(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var got []string
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		var e cloudEvent
		if json.Unmarshal(body, &e) != nil {
			w.WriteHeader(http.StatusUnsupportedMediaType)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		got = append(got, e.Subject+" "+r.Header.Get("Content-Type"))
	}))
	defer srv.Close()
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	s := open(t, j, &kv.Mem{}, Endpoint{Name: "usual", URL: srv.URL, Backoff: quick}, Endpoint{
		Name: "own", URL: srv.URL + "/own", Backoff: quick, Headers: map[string][]string{"Content-Type": {"application/json"}},
	})
	happen(t, j, 0, 3)
	defer running(t, s)()
	await(t, "all to be told", func() bool { return s.Stats()[0].Behind+s.Stats()[1].Behind == 0 })
	mu.Lock()
	defer mu.Unlock()
	slices.Sort(got)
	want := []string{}
	for _, name := range namesOf(0, 3) {
		want = append(want, name+" application/cloudevents+json", name+" application/json")
	}
	if d := cmp.Diff(strings.Join(want, "\n"), strings.Join(got, "\n")); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}
