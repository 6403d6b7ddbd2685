package notify

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
)

// threeCounts are pushes, pulls and deletions.
type threeCounts struct{ pushes, pulls, deletes int64 }

const (
	aDigest    = "sha256:954b378c375d852eb3c63ab88978f640b4348b01c1b3456a024a81536dafbbf4"
	harborRepo = `"repository":{"date_created":1680501893,"name":"app","namespace":"team","repo_full_name":"team/app","repo_type":"private"}`
	harborTag  = `"resources":[{"digest":"` + aDigest + `","tag":"1.0","resource_url":"harbor.example/team/app:1.0"}],`
	azureEvent = `{"id":"31c51664","timestamp":"2026-11-20T11:39:47.276585742Z","action":"push","target":{"mediaType":"application/vnd.docker.distribution.manifest.v2+json","size":3023,"digest":"` + aDigest + `","length":3023,"repository":"team/app","tag":"1.0"},"request":{"id":"7c66f28b","host":"demo.azurecr.io","method":"PUT","useragent":"docker/28"}}`
)

// notices are what services post. A new one is a new row.
var notices = []struct {
	name, body string
	want       threeCounts // of team/app
	refused    string      // why it is not counted
}{
	{"Harbor, push", `{"type":"PUSH_ARTIFACT","occur_at":1680501893,"operator":"admin","event_data":{` + harborTag + harborRepo + `}}`, threeCounts{pushes: 1}, ""},
	{"Harbor, pull by digest", `{"type":"PULL_ARTIFACT","occur_at":1680501893,"operator":"admin","event_data":{"resources":[{"digest":"` + aDigest + `","tag":"` + aDigest + `"}],` + harborRepo + `}}`, threeCounts{pulls: 1}, ""},
	{"Harbor, deletion", `{"type":"DELETE_ARTIFACT","occur_at":1680501893,"operator":"admin","event_data":{` + harborTag + harborRepo + `}}`, threeCounts{deletes: 1}, ""},
	{"Harbor, scan", `{"type":"SCANNING_COMPLETED","occur_at":1680502375,"operator":"auto","event_data":{` + harborTag + harborRepo + `}}`, threeCounts{}, "Harbor"},
	{"Harbor, CloudEvents", `{"specversion":"1.0","id":"66e18103","source":"/projects/2/webhook/policies/15","type":"harbor.artifact.pushed","datacontenttype":"application/json","time":"2026-11-20T06:04:46Z","data":{` + harborTag + harborRepo + `},"operator":"admin"}`, threeCounts{pushes: 1}, ""},
	{"Harbor, CDEvents", `{"specversion":"1.0","id":"4b2f89a6","type":"harbor.artifact.pulled","time":"2026-11-20T06:08:43Z","data":{"context":{"version":"0.3.0"},"customData":{` + harborTag + harborRepo + `}}}`, threeCounts{pulls: 1}, ""},
	{"Harbor 1", `{"type":"pushImage","occur_at":1580501893,"event_data":{` + harborTag + harborRepo + `},"operator":"admin"}`, threeCounts{pushes: 1}, ""},
	{"Quay, push of two tags", `{"name":"app","repository":"team/app","namespace":"team","docker_url":"quay.io/team/app","homepage":"https://quay.io/repository/team/app","updated_tags":["latest","1.0"]}`, threeCounts{pushes: 2}, ""},
	{"Quay, build", `{"build_id":"296ec063","name":"app","repository":"team/app","namespace":"team","docker_url":"quay.io/team/app","docker_tags":["latest"]}`, threeCounts{}, "Quay"},
	{"Docker Hub", `{"callback_url":"https://registry.hub.docker.com/u/team/app/hook/2141/","push_data":{"pushed_at":1.417566161e+09,"pusher":"alice","tag":"1.0","images":[]},"repository":{"name":"app","namespace":"team","owner":"team","repo_name":"team/app","repo_url":"https://hub.docker.com/r/team/app","status":"Active"}}`, threeCounts{pushes: 1}, ""},
	{"GitHub", `{"action":"published","registry_package":{"id":1,"name":"app","namespace":"Team","owner":{"login":"Team"},"package_type":"CONTAINER","package_version":{"id":7,"version":"` + aDigest + `","package_url":"ghcr.io/team/app:1.0","updated_at":"2026-11-20T10:00:00Z","container_metadata":{"tag":{"name":"1.0","digest":"` + aDigest + `"}}}},"sender":{"login":"alice"}}`, threeCounts{pushes: 1}, ""},
	{"GitHub, package", `{"action":"published","package":{"id":1,"name":"app","namespace":"Team","owner":{"login":"Team"},"package_type":"container","package_version":{"id":7,"version":"` + aDigest + `","container_metadata":{"tag":{"name":"1.0","digest":"` + aDigest + `"}}}}}`, threeCounts{pushes: 1}, ""},
	{"GitHub, npm", `{"action":"published","registry_package":{"name":"app","package_type":"npm"}}`, threeCounts{}, "GitHub"},
	{"GitHub, ping", `{"zen":"Design for failure.","hook_id":1,"hook":{"type":"Repository"}}`, threeCounts{}, ""},
	{"Gitea, push", `{"action":"created","repository":null,"package":{"id":5,"owner":{"id":1,"login":"team","username":"team"},"repository":null,"creator":{"login":"alice"},"type":"container","name":"app","version":"1.0","html_url":"","created_at":"2026-11-20T10:00:00Z"},"organization":null,"sender":{"login":"alice"}}`, threeCounts{pushes: 1}, ""},
	{"Gitea, deletion", `{"action":"deleted","package":{"id":5,"owner":{"login":"team"},"type":"container","name":"app","version":"1.0","created_at":"2026-11-20T10:00:00Z"}}`, threeCounts{deletes: 1}, ""},
	{"Azure Container Registry", azureEvent, threeCounts{pushes: 1}, ""},
	{"Azure, Event Grid", `[{"id":"831e1650","topic":"/x","subject":"team/app:1.0","eventType":"Microsoft.ContainerRegistry.ImagePushed","data":` + azureEvent + `,"dataVersion":"1.0"}]`, threeCounts{pushes: 1}, ""},
	{"Azure, deletion", strings.Replace(azureEvent, `"push"`, `"delete"`, 1), threeCounts{deletes: 1}, ""},
	{"Azure, chart", `{"id":"6356e9e0","timestamp":"2026-11-20T10:00:00Z","action":"chart_push","target":{"mediaType":"application/vnd.acr.helm.chart","repository":"team/app","tag":"1.0"}}`, threeCounts{}, "Azure"},
	{"Amazon ECR", `{"version":"0","id":"13cde686","detail-type":"ECR Image Action","source":"aws.ecr","account":"123456789012","time":"2026-11-16T01:54:34Z","region":"us-west-2","resources":[],"detail":{"result":"SUCCESS","repository-name":"team/app","image-digest":"` + aDigest + `","action-type":"PUSH","image-tag":"1.0"}}`, threeCounts{pushes: 1}, ""},
	{"Amazon ECR, scan", `{"id":"85fc3613","detail-type":"ECR Image Scan","source":"aws.ecr","detail":{"scan-status":"COMPLETE","repository-name":"team/app"}}`, threeCounts{}, "Amazon ECR"},
	{"a form", "payload=%7B%22push_data%22%3A%7B%22tag%22%3A%221.0%22%7D%2C%22repository%22%3A%7B%22repo_name%22%3A%22team%2Fapp%22%7D%7D", threeCounts{pushes: 1}, ""},
	{"another service", `{"text":"hello"}`, threeCounts{}, "format"},
	{"no JSON", `hello`, threeCounts{}, "format"},
	{"a name that is none", `{"push_data":{"tag":"1.0"},"repository":{"repo_name":"../app"}}`, threeCounts{}, "Docker Hub"},
}

func postNotice(s *Service, token, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, "/events", strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	r.SetBasicAuth("any", token)
	w := httptest.NewRecorder()
	s.Handler("secret").ServeHTTP(w, r)
	return w
}

// Vendor webhooks are either counted or rejected with a reason.
func TestVendorWebhooks(t *testing.T) {
	t.Parallel()
	for _, n := range notices {
		t.Run(n.name, func(t *testing.T) {
			t.Parallel()
			s := open(t, &kv.Mem{}, Config{})
			w := postNotice(s, "secret", n.body)
			if want := map[bool]int{true: 200, false: 422}[n.refused == ""]; w.Code != want || !strings.Contains(w.Body.String(), n.refused) {
				t.Errorf("answered %d %s", w.Code, w.Body)
			}
			var got threeCounts
			if n.want != got {
				d := detail(t, s, "team/app")
				got = threeCounts{d.Pushes, d.Pulls, d.Deletes}
			}
			if got != n.want {
				t.Errorf("counted %+v, want %+v", got, n.want)
			}
			if odd := s.Stats().Odd; odd != map[bool]int64{true: 0, false: 1}[n.refused == ""] {
				t.Errorf("%d are kept as odd", odd)
			}
		})
	}
	if w := postNotice(open(t, &kv.Mem{}, Config{}), "guess", notices[0].body); w.Code != http.StatusUnauthorized {
		t.Errorf("with a wrong password: %d", w.Code)
	}
}

// A resent vendor webhook is counted once, if it can be identified as a duplicate.
func TestVendorWebhooksAreDeduplicated(t *testing.T) {
	t.Parallel()
	got := map[string]int64{}
	for _, n := range notices {
		if n.want.pushes == 0 {
			continue
		}
		s := open(t, &kv.Mem{}, Config{})
		for range 2 {
			postNotice(s, "secret", n.body)
		}
		if p := detail(t, s, "team/app").Pushes; p != n.want.pushes {
			got[n.name] = p
		}
	}
	want := map[string]int64{"Quay, push of two tags": 4, "a form": 2} // neither id nor time
	if d := cmp.Diff(want, got); d != "" {
		t.Error(fmt.Sprint("counted each time, -want +got\n", d))
	}
}
