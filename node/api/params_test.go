package api

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// Every wildcard of a pattern has a field, and each parameter arrives as the client sent it.
func TestParamsOfAllRoutes(t *testing.T) {
	t.Parallel()
	for pattern, e := range Endpoints {
		if e.Result == nil && e.Request == reflect.TypeFor[None]() {
			continue // its handler reads the request itself
		}
		sent := reflect.New(e.Request).Interface()
		params, body := splitRequest(sent)
		var inPath []string
		for _, p := range params {
			fill(t, p.field)
			if p.inPath {
				inPath = append(inPath, p.name)
			}
		}
		var wildcards []string
		for _, match := range regexp.MustCompile(`\{(\w+)`).FindAllStringSubmatch(pattern, -1) {
			wildcards = append(wildcards, match[1])
		}
		if !slices.Equal(inPath, wildcards) {
			t.Errorf("%s: the request's path parameters are %q, want %q", pattern, inPath, wildcards)
		}
		method, target, _, err := encodeParams(pattern, sent)
		if err != nil {
			t.Fatalf("%s: %v", pattern, err)
		}
		if body != nil && (method == http.MethodGet || method == http.MethodDelete) {
			t.Errorf("%s has the body %T, want parameters or None", pattern, body)
		}
		got := reflect.New(e.Request).Interface()
		mux := http.NewServeMux()
		mux.HandleFunc(pattern, func(_ http.ResponseWriter, r *http.Request) { _, err = DecodeParams(r, got) })
		mux.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(method, target, nil))
		if diff := cmp.Diff(sent, got); err != nil || diff != "" {
			t.Errorf("%s %s: %v (-sent +got):\n%s", method, target, err, diff)
		}
	}
}

// fill sets a parameter to a value that needs escaping, or to a pointer to zero.
func fill(t *testing.T, field reflect.Value) {
	t.Helper()
	const text = "a b/../{name}?c=%2F&d#é"
	samples := []any{
		text, true, 7, uint64(1 << 63), []string{text, ""}, 1500 * time.Millisecond,
		time.Date(2026, 12, 21, 14, 0, 0, 5, time.FixedZone("", 3600)), new(""), new(uint64(0)),
	}
	for _, sample := range samples {
		if v := reflect.ValueOf(sample); v.Kind() == field.Kind() && v.CanConvert(field.Type()) {
			field.Set(v.Convert(field.Type()))
			return
		}
	}
	t.Fatalf("a parameter cannot have the type %s", field.Type())
}

func TestEncodeParams(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		pattern      string
		req          any
		target, body string
	}{
		{RoutePageLink.Pattern, &None{}, "/api/v1/page/link", "null"},
		{RouteRotateKeys.Pattern, &EmptyRequestBody{}, "/api/v1/author/rotate", "{}"},
		{RouteJournal.Pattern, &JournalRequest{Until: time.Time{}.Local()}, "/api/v1/journal", "null"},
		{RouteProveJournal.Pattern, &JournalProofParams{}, "/api/v1/journal/proof?entry=0", "null"},
		{
			RouteAppendProposal.Pattern, &AppendParams{KeeperParams{Keeper: "none"}, AppendRequestBody{"p"}},
			"/api/v1/ledger/append?keeper=none", `{"proposal":"p"}`,
		},
	} {
		_, target, body, err := encodeParams(tt.pattern, tt.req)
		text, jsonErr := json.Marshal(body)
		if err = errors.Join(err, jsonErr); err != nil || target != tt.target || string(text) != tt.body {
			t.Errorf("%+v gives %s with %s, %v; want %s with %s", tt.req, target, text, err, tt.target, tt.body)
		}
	}
	if _, _, _, err := encodeParams(RouteRemoveRepo.Pattern, &NameParams{}); !errors.Is(err, ErrBadRequest) {
		t.Errorf("an empty name gives %v, want ErrBadRequest", err)
	}
}

type allParams struct {
	Text     string        `query:"text"`
	List     []string      `query:"list"`
	Bool     bool          `query:"bool"`
	LaxBool  bool          `query:"yes,lax"`
	Int      int           `query:"int"`
	LaxInt   int           `query:"limit,lax"`
	Positive int           `query:"n,positive"`
	Index    *uint64       `query:"index"`
	Time     time.Time     `query:"time"`
	Wait     time.Duration `query:"wait"`
}

func decodeQuery(query string, req any) error {
	_, err := DecodeParams(&http.Request{URL: &url.URL{RawQuery: query}}, req)
	return err
}

func TestDecodeParams(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]allParams{
		"bool=&yes=&limit=&n=&time=&wait=": {},
		"bool=1&yes=1":                     {Bool: true},
		"yes=true&n=1&index=0":             {LaxBool: true, Positive: 1, Index: new(uint64(0))},
	} {
		var got allParams
		if err := decodeQuery(query, &got); err != nil || !cmp.Equal(got, want) {
			t.Errorf("%s gives %+v, %v; want %+v", query, got, err, want)
		}
	}
	const invalid = "bool=yes int= int=-1 limit=x n=0 index= index=-1 time=today wait=5 wait=-1s"
	for query := range strings.FieldsSeq(invalid) {
		if err := decodeQuery(query, new(allParams)); !errors.Is(err, ErrBadRequest) {
			t.Errorf("%s gives %v, want ErrBadRequest", query, err)
		}
	}
	if err := decodeQuery("", new(JournalProofParams)); !errors.Is(err, ErrBadRequest) {
		t.Errorf("a missing required parameter gives %v, want ErrBadRequest", err)
	}
}

// A query is either rejected as a bad request, or means the same after the client has encoded it again.
func FuzzDecodeParams(f *testing.F) {
	f.Add("text=a+b&list=1&list=&bool=T&yes=true&int=3&limit=&n=1&index=0&time=2026-12-21T14:00:00%2B01:00&wait=1.5s")
	f.Add("int=-1&%zz")
	f.Fuzz(func(t *testing.T, query string) {
		var first, second allParams
		if err := decodeQuery(query, &first); err != nil {
			if !errors.Is(err, ErrBadRequest) {
				t.Errorf("%q gives %v, want ErrBadRequest", query, err)
			}
			return
		}
		_, target, _, err := encodeParams("GET /", &first)
		err = errors.Join(err, decodeQuery(strings.TrimPrefix(target, "/?"), &second))
		if diff := cmp.Diff(first, second); err != nil || diff != "" {
			t.Errorf("%q became %q: %v\n%s", query, target, err, diff)
		}
	})
}
