package web

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func answerTo(t *testing.T, path string, header http.Header) *http.Response {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	r.Header = header
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, r)
	return w.Result()
}

// The page is compressed, also served without gzip, and cached by ETag.
func TestFiles(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/", "/page.js", "/page.css"} {
		short, plain := answerTo(t, path, http.Header{"Accept-Encoding": {"gzip, deflate, br, zstd"}}), answerTo(t, path, http.Header{"Accept-Encoding": {"gzip;q=0, br"}})
		if short.StatusCode != http.StatusOK || short.Header.Get("Content-Encoding") != "gzip" || plain.Header.Get("Content-Encoding") != "" {
			t.Fatalf("%s: %s, encoded as %q and %q", path, short.Status, short.Header.Get("Content-Encoding"), plain.Header.Get("Content-Encoding"))
		}
		wire, _ := io.ReadAll(short.Body)
		unzipped, err := gzip.NewReader(strings.NewReader(string(wire)))
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(unzipped)
		if same, _ := io.ReadAll(plain.Body); string(same) != string(text) || len(text) == 0 {
			t.Errorf("%s: %d bytes with gzip, and %d others without", path, len(text), len(same))
		}
		if again := answerTo(t, path, http.Header{"If-None-Match": {short.Header.Get("ETag")}}); again.StatusCode != http.StatusNotModified {
			t.Errorf("%s is sent again: %s", path, again.Status)
		}
	}
}

var (
	names    = regexp.MustCompile(`(?m)^import \{([^}]*)\} from "\./([a-z]+\.js)";$`)
	declares = regexp.MustCompile(`(?m)^(export )?(?:async )?(?:const|let|function|class) (\w+)`)
)

// Every import is exported and used, and top-level names are unique across modules.
func TestModules(t *testing.T) {
	t.Parallel()
	modules, err := fs.Glob(sources, "page/*.js")
	if err != nil || len(modules) == 0 {
		t.Fatalf("no modules: %v", err)
	}
	text, exports, owner := map[string]string{}, map[string]bool{}, map[string]string{}
	for _, m := range modules {
		b, err := fs.ReadFile(sources, m)
		if err != nil {
			t.Fatal(err)
		}
		text[m] = string(b)
		for _, d := range declares.FindAllStringSubmatch(text[m], -1) {
			if other := owner[d[2]]; other != "" {
				t.Errorf("%s and %s both have %s", other, m, d[2])
			}
			owner[d[2]] = m
			exports["page/"+strings.TrimPrefix(m, "page/")+" "+d[2]] = d[1] != ""
		}
	}
	for m, source := range text {
		rest := names.ReplaceAllString(source, "")
		taken := map[string]bool{}
		for _, i := range names.FindAllStringSubmatch(source, -1) {
			for _, name := range strings.Split(i[1], ",") {
				name = strings.TrimSpace(name)
				taken[name] = true
				if !exports["page/"+i[2]+" "+name] {
					t.Errorf("%s imports %s, which %s does not export", m, name, i[2])
				}
				if !regexp.MustCompile(`\b` + name + `\b`).MatchString(rest) {
					t.Errorf("%s does not use %s", m, name)
				}
			}
		}
		for name, from := range owner {
			if from != m && !taken[name] && regexp.MustCompile(`(^|[^\w.$"'`+"`"+`-])`+name+`\(`).MatchString(rest) && !regexp.MustCompile(`(const|let|function|,|\{|\() ?`+name+`\b`).MatchString(rest) {
				t.Errorf("%s calls %s of %s without importing it", m, name, from)
			}
		}
	}
}
