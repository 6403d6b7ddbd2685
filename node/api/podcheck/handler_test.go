package podcheck

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

func TestHandler(t *testing.T) {
	t.Parallel()
	registry := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
	for _, c := range []struct {
		path, report string
		joined       bool
		want         int
	}{
		{ReadyPath, "", true, 503},
		{ReadyPath, `{"ready": false}`, true, 503},
		{ReadyPath, `{"ready": true}`, false, 200},
		{JoinedPath, "", false, 503},
		{JoinedPath, "", true, 200},
		{"/v2/check/manifests/1?ns=" + Registry, "", false, 200},
		{"/v2/other/manifests/1?ns=" + Registry, "", false, 404},
		{"/v2/check/manifests/1?ns=quay.io", "", false, http.StatusTeapot},
	} {
		dir, w := t.TempDir(), httptest.NewRecorder()
		if err := os.WriteFile(filepath.Join(dir, ReportFile), []byte(c.report), 0o600); err != nil {
			t.Fatal(err)
		}
		Handler(dir, func() bool { return c.joined }, registry).ServeHTTP(w, httptest.NewRequest("GET", c.path, nil))
		if w.Code != c.want {
			t.Errorf("%+v: status %d", c, w.Code)
		}
	}
}
