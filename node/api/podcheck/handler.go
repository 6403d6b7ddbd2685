package podcheck

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"time"
)

const (
	// Registry is the registry of the check image. No name server knows it (RFC 6761).
	Registry = "dockchain.invalid"
	// Image is the check image. It has one empty layer.
	Image = Registry + "/check:1"

	// ReadyPath answers with status 200 if the report says Ready. The chart's readiness probe asks it.
	ReadyPath = "/dockchain/ready"
	// JoinedPath answers with status 200 if the node is connected to a member of its site.
	JoinedPath = "/dockchain/joined"
)

// Handler serves the check image, ReadyPath and JoinedPath, and passes other requests to registry. dir has the report.
func Handler(dir string, joined func() bool, registry http.Handler) http.Handler {
	image := imageFiles()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == ReadyPath:
			if report := ReadReport(dir); report == nil || !report.Ready {
				http.Error(w, "containerd does not use the node; see dockchain doctor", http.StatusServiceUnavailable)
			}
		case r.URL.Path == JoinedPath:
			if !joined() {
				http.Error(w, "no member is connected", http.StatusServiceUnavailable)
			}
		case r.URL.Query().Get("ns") == Registry:
			f, ok := image[strings.TrimPrefix(r.URL.Path, "/v2/check/")]
			if !ok {
				http.NotFound(w, r)
				return
			}
			w.Header().Set("Content-Type", f.mediaType)
			w.Header().Set("Docker-Content-Digest", f.digest())
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader(f.content))
		default:
			registry.ServeHTTP(w, r)
		}
	})
}

// file is a manifest or blob of the check image.
type file struct{ mediaType, content string }

func (f file) digest() string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(f.content))) }

func (f file) descriptor() string {
	return fmt.Sprintf(`{"mediaType":%q,"digest":%q,"size":%d}`, f.mediaType, f.digest(), len(f.content))
}

// imageFiles returns the files of the check image by their paths below its repository.
func imageFiles() map[string]file {
	const oci = "application/vnd.oci.image."
	layer := file{oci + "layer.v1.tar", string(make([]byte, 1024))}
	config := file{oci + "config.v1+json", fmt.Sprintf(
		`{"architecture":%q,"os":"linux","author":%q,"rootfs":{"type":"layers","diff_ids":[%q]}}`,
		runtime.GOARCH, Registry, layer.digest())}
	manifest := file{mediaType: oci + "manifest.v1+json"}
	manifest.content = fmt.Sprintf(`{"schemaVersion":2,"mediaType":%q,"config":%s,"layers":[%s]}`,
		manifest.mediaType, config.descriptor(), layer.descriptor())
	return map[string]file{
		"manifests/1":                    manifest,
		"manifests/" + manifest.digest(): manifest,
		"blobs/" + config.digest():       config,
		"blobs/" + layer.digest():        layer,
	}
}
