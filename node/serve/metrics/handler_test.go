package metrics

import (
	"context"
	"errors"
	"flag"
	"hash/crc32"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

var update = flag.Bool("update", false, "rewrite testdata/metrics.txt")

// fake returns a value of type t whose numbers and strings depend on the names of their fields, so that a metric
// that reads the wrong field has the wrong value. Slices and maps have one element. Pointers and errors are nil.
func fake(t reflect.Type, name string) reflect.Value {
	v := reflect.New(t).Elem()
	switch t.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString(name)
	case reflect.Int, reflect.Int64, reflect.Uint64, reflect.Float64:
		v.Set(reflect.ValueOf(crc32.ChecksumIEEE([]byte(name)) % 100_000).Convert(t))
	case reflect.Array:
		for i := range v.Len() {
			v.Index(i).Set(fake(t.Elem(), name+strconv.Itoa(i)))
		}
	case reflect.Slice:
		return reflect.Append(v, fake(t.Elem(), name))
	case reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(fake(t.Key(), name), fake(t.Elem(), name))
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				value.Set(fake(field.Type, name+"."+field.Name))
			}
		}
	case reflect.Func:
		return reflect.MakeFunc(t, func([]reflect.Value) (results []reflect.Value) {
			for out := range t.Outs() {
				results = append(results, fake(out, name))
			}
			return results
		})
	}
	return v
}

func returning[T any](v T) func() T { return func() T { return v } }

// fakeSources returns Sources that give every metric at least one sample.
func fakeSources() Sources {
	src := fake(reflect.TypeFor[Sources](), "src").Interface().(Sources)
	stats := src.Swarm()
	for i := range stats.Traffic {
		stats.Traffic[i].Class = swarmdefs.Class(i)
	}
	src.Swarm = returning(stats)
	src.Journal = returning(JournalStats{Size: 9, Cosigned: 7, Gaps: 1})
	src.Savings = returning(map[string]api.PullFigures{
		"quay.io": {Pulls: 2, Asked: 1, Saved: 90, FromUpstream: 10, FromPeers: 50, FromNeighbours: 20, FromDisk: 40},
	})
	src.Pulls = returning(transfers.PullOutcomes{
		ByState: map[string]uint64{api.PullDone: 3, api.PullFailed: 4},
		Seconds: 20.5,
		Buckets: map[float64]uint64{1: 1, 10: 2},
	})
	return src
}

func scrape(src Sources) (status int, body string) {
	w := httptest.NewRecorder()
	NewHandler("1.2.3", src).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	return w.Code, w.Body.String()
}

func checkScrape(t *testing.T, src Sources, wantStatus int, wantParts ...string) {
	t.Helper()
	status, body := scrape(src)
	if status != wantStatus {
		t.Fatalf("status = %d, want %d:\n%s", status, wantStatus, body)
	}
	for _, part := range wantParts {
		if !strings.Contains(body, part) {
			t.Errorf("the scrape lacks %q", part)
		}
	}
}

func TestGolden(t *testing.T) {
	t.Parallel()
	const golden = "testdata/metrics.txt"
	portable := strings.NewReplacer(runtime.Version(), "GOVERSION", runtime.GOOS+"/"+runtime.GOARCH, "GOOS/GOARCH")
	_, body := scrape(fakeSources())
	var got []byte
	for line := range strings.Lines(body) {
		if strings.Contains(line, "dockchain_") {
			got = append(got, portable.Replace(line)...)
		}
	}
	if *update {
		if err := os.WriteFile(golden, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("metrics differ from %s; run with -update to accept (-want +got):\n%s", golden, diff)
	}
}

func TestNilSourceIsOmitted(t *testing.T) {
	t.Parallel()
	src := fakeSources()
	src.Guests = nil
	if status, body := scrape(src); status != http.StatusOK || strings.Contains(body, "dockchain_guests_") {
		t.Errorf("got status %d, want 200 and no guest metrics:\n%s", status, body)
	}
}

func TestFailingStatusIsReadOnceAndOmitted(t *testing.T) {
	t.Parallel()
	src, reads := fakeSources(), 0
	src.Status = func(context.Context) (api.Status, error) {
		reads++
		return api.Status{Images: 5}, errors.New("disk failed")
	}
	if status, body := scrape(src); status != http.StatusOK || strings.Contains(body, "dockchain_images ") {
		t.Errorf("got status %d, want 200 and no count of images:\n%s", status, body)
	}
	if reads != 1 {
		t.Errorf("one scrape read the status %d times", reads)
	}
}

func TestNews(t *testing.T) {
	t.Parallel()
	src, kind := fakeSources(), news.Kinds()[0]
	src.News = func(context.Context) (*api.NewsCounts, error) {
		return &api.NewsCounts{Kinds: map[string]int{kind: 3}}, nil
	}
	checkScrape(t, src, http.StatusOK, `dockchain_news_open{kind="`+kind+"\"} 3\n")
	muted := &api.NewsCounts{RevokedRunning: make([]api.NewsItem, 2)}
	src.News = func(context.Context) (*api.NewsCounts, error) { return muted, nil }
	checkScrape(t, src, http.StatusOK, `dockchain_news_open{kind="revoked"} 2`, "dockchain_revoked_running 2")
	src.News = func(context.Context) (*api.NewsCounts, error) { return nil, errors.New("disk failed") }
	checkScrape(t, src, http.StatusInternalServerError, "disk failed")
}

func TestJournalLagIsNeverNegative(t *testing.T) {
	t.Parallel()
	src, now := fakeSources(), time.Unix(1000, 0)
	src.Now = returning(now)
	src.Journal = returning(JournalStats{Size: 1, Cosigned: 2})
	src.JournalEndpoints = returning([]forward.Stats{
		{Name: "current"},
		{Name: "late", Oldest: now.Add(-time.Minute)},
		{Name: "future", Oldest: now.Add(time.Minute)},
	})
	checkScrape(t, src, http.StatusOK,
		"dockchain_journal_entries_not_cosigned 0\n",
		"_behind_seconds{endpoint=\"current\"} 0\n",
		"_behind_seconds{endpoint=\"late\"} 60\n",
		"_behind_seconds{endpoint=\"future\"} 0\n")
}
