package push

import (
	"net/http"
	"testing"
	"time"
)

// imageFrom returns an image with 8 layers. The repository alice/app has them, except for the first missing ones.
func (f *fake) imageFrom(missing int, mountFrom ...string) Image {
	for i := missing + 1; i <= 8; i++ {
		f.add("alice/app", layerData(i))
	}
	img := f.image(1, 8)
	img.MountFrom = mountFrom
	return img
}

func TestMount(t *testing.T) {
	const app = "example.com/alice/app"
	tests := []struct {
		name           string
		from           []string
		missing        int
		mounts, opened int
	}{
		{"all", []string{app}, 0, 8, 0},
		{"some", []string{app}, 6, 8, 6},
		{"another spelling", []string{"EXAMPLE.com:443/alice/app"}, 0, 8, 0},
		{"ignored names", []string{"other.example.com/alice/app", "example.com/" + ownRepo, "?"}, 0, 0, 8},
		{"a denied token", []string{"example.com/secret/app"}, 0, 0, 8},
		{"a missing repository", []string{"example.com/no/app"}, 0, 1, 8},
		{"after wrong guesses", []string{"example.com/secret/app", "example.com/no/app", app}, 0, 9, 0},
	}
	for _, tt := range tests {
		run(t, tt.name, func(t *testing.T, f *fake) {
			f.mustPush(f.open(), f.imageFrom(tt.missing, tt.from...))
			f.wantCounts(map[string]int{"mount": tt.mounts})
			if f.opened != tt.opened {
				t.Errorf("opened %d blobs, want %d", f.opened, tt.opened)
			}
			if got := f.count("token"); got > 1+len(tt.from) {
				t.Errorf("asked for %d tokens, want at most one more for each source", got)
			}
		})
	}
	run(t, "Docker Hub's spellings", func(t *testing.T, f *fake) {
		t.Setenv("DOCKER_AUTH_CONFIG", authFile("https://index.docker.io/v1/", "writer"))
		f.add("library/base", layerData(1))
		f.mustPush(f.openAt("docker.io"), f.imageFrom(1, "index.docker.io/alice/app", "registry-1.docker.io/base"))
		f.wantCounts(map[string]int{"PATCH": 0})
		if !f.hosts["registry-1.docker.io"] || f.hosts["docker.io"] {
			t.Errorf("asked %v, want the host of Docker Hub's API", f.hosts)
		}
	})
	run(t, "never a blob in memory", func(t *testing.T, f *fake) {
		img := f.imageFrom(0, app)
		img.Blobs = []Blob{BlobOf(layerData(1))}
		f.mustPush(f.open(), img)
		f.wantCounts(map[string]int{"mount": 0, "token": 1})
	})
	run(t, "after a 429", func(t *testing.T, f *fake) {
		f.fail("mount", 1, status(http.StatusTooManyRequests))
		f.mustPush(f.open(), f.imageFrom(0, app))
		f.wantCounts(map[string]int{"PATCH": 0})
	})
	for code, want := range map[int]int{401: 2, 403: 1, 404: 1, 500: 6} {
		run(t, "falls back after "+http.StatusText(code), func(t *testing.T, f *fake) {
			f.fail("mount", always, status(code))
			f.mustPush(f.open(), f.imageFrom(0, app))
			f.wantCounts(map[string]int{"mount": want})
		})
	}
	run(t, "falls back after silence", func(t *testing.T, f *fake) {
		f.fail("mount", always, silence)
		f.mustPush(f.open(), f.imageFrom(0, app, "example.com/no/app"))
		f.wantCounts(map[string]int{"mount": 1})
	})
	run(t, "a registry that falls silent", func(t *testing.T, f *fake) {
		f.setFault(func(kind string, w http.ResponseWriter, r *http.Request) bool {
			if f.count("mount") > 0 {
				silence(w, r)
			}
			return false
		})
		start := time.Now()
		err := f.open().Push(t.Context(), f.imageFrom(0, app, "example.com/no/app", "example.com/third/app"))
		wantSilence(t, err, start, time.Minute)
	})
}
