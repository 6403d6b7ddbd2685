package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestRefFromSource(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		"debian:12":                                         "me/debian:12",
		"debian":                                            "me/debian:latest",
		"me/app:1.0":                                        "me/app:1.0",
		"localhost:5000/me/app:1.0":                         "me/app:1.0",
		"docker-daemon:debian:12":                           "me/debian:12",
		"docker.io/library/debian:12":                       "me/debian:12",
		"docker://ghcr.io/org/app:1.0":                      "me/org/app:1.0",
		"docker://ghcr.io/app@sha256:abc":                   "me/app:latest",
		"org/app":                                           "me/org/app:latest",
		"oci:/tmp/my Layout":                                "me/my-layout:latest",
		"oci:layout:v2":                                     "me/layout:v2",
		"oci:layout:docker.io/library/app:v2":               "me/app:v2",
		"docker-archive:/x/app.tar.gz":                      "me/app:latest",
		"oci-archive:/x/app.oci.tar":                        "me/app:latest",
		"oci:/":                                             "",
		"docker-archive:/x/both.tar:other:2":                "me/other:2",
		"docker-archive:/x/both.tar:other":                  "me/other:latest",
		"docker-archive:/x/both.tar:@1":                     "me/both:latest",
		"docker-archive:/x/b.tar:localhost:5001/team/app:1": "me/team/app:1",
		"oci-archive:/x/APP.TAR.ZST":                        "me/app:latest",
		"oci:layout:centos:8.3":                             "me/centos:8.3",
		" OCI: layout":                                      "me/layout:latest",
		"./img/app.tar.xz":                                  "me/app:latest",
		"blobs:sha256:abc":                                  "",
		"-":                                                 "",
		"docker-archive:/dev/stdin":                         "",
		"docker-archive:-:app:1":                            "me/app:1",
	} {
		if got := refFromSource(source); got != want {
			t.Errorf("%s: got %q, want %q", source, got, want)
		}
	}
}

func TestAbsoluteSource(t *testing.T) {
	t.Parallel()
	wd, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for source, want := range map[string]string{
		"debian:12":              "debian:12",
		"docker://host/a:1":      "docker://host/a:1",
		"oci:a":                  "oci:" + filepath.Join(wd, "a"),
		"oci:./a/../b:tag":       "oci:" + filepath.Join(wd, "b") + ":tag",
		"oci:a:docker.io/x//y:1": "oci:" + filepath.Join(wd, "a") + ":docker.io/x//y:1",
		"docker-archive:/x/a":    "docker-archive:/x/a",
		"oci-archive:a.tar":      "oci-archive:" + filepath.Join(wd, "a.tar"),
		"oci://testdata":         "oci:" + filepath.Join(wd, "testdata"),
		"oci://ghcr.io/org/a:1":  "docker://ghcr.io/org/a:1",
		"oci://localhost:5000/a": "docker://localhost:5000/a",
		"oci://./a.b/c":          "oci:" + filepath.Join(wd, "a.b/c"),
		"oci://nowhere/a":        "oci:" + filepath.Join(wd, "nowhere/a"),
		"oci:///srv/a":           "oci:/srv/a",
		"OCI: a ":                "oci:" + filepath.Join(wd, "a"),
		"./testdata":             "oci:" + filepath.Join(wd, "testdata"),
		"./args_source.go":       "docker-archive:" + filepath.Join(wd, "args_source.go"),
		"testdata":               "testdata", // as well an image of that name
		"/nowhere/a":             "oci:/nowhere/a",
		"nowhere.tar.gz":         "docker-archive:" + filepath.Join(wd, "nowhere.tar.gz"),
		" debian:12 ":            "debian:12",
		"docker://host/a:1/":     "docker://host/a:1",
		"-":                      "docker-archive:/dev/stdin",
		"oci-archive:-:app:1":    "oci-archive:/dev/stdin:app:1",
	} {
		if got, err := absoluteSource(source); err != nil || got != want {
			t.Errorf("%s: got %q, %v, want %q", source, got, err, want)
		}
	}
	for _, source := range []string{"oci:", "https://ghcr.io/org/app:1", "docker://http://localhost:5000/app"} {
		if _, err := absoluteSource(source); exitCode(err) != 2 {
			t.Errorf("%s: %v", source, err)
		}
	}
}

func TestCheckStream(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"-", "docker-archive:-", "docker-archive:/dev/stdin", "/dev/fd/63", "oci:dev/fd"} {
		if err := checkStream(source); err != nil { // tests have no terminal
			t.Errorf("%s: %v", source, err)
		}
	}
}

// If a missing image has the name of a local file, the error suggests that file.
func TestFileHint(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("img", 0o700), os.WriteFile("img/app.bin", []byte("PK"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for source, want := range map[string]string{"img/app.bin": "; did you mean the file ./img/app.bin?", "img/other": "", "./img/app.bin": "", "debian:12": ""} {
		if got := withFileHint(source); got != want {
			t.Errorf("%s: %q, want %q", source, got, want)
		}
	}
}

func TestFolderOfSkopeoHidesNoImage(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.CopyFS("app", fstest.MapFS{"version": {Data: []byte("Directory Transport Version: 1.1\n")}}); err != nil {
		t.Fatal(err)
	}
	if _, _, _, isPath := splitPath("app"); isPath || !strings.Contains(withFileHint("app"), "./app") {
		t.Error("the folder hides Docker's image of that name, or gets no hint")
	}
}

func TestHelmAddress(t *testing.T) {
	t.Chdir(t.TempDir())
	const address = "oci://ghcr.io/org/app:1"
	if isLayout(address) || isImage(address) {
		t.Errorf("%s counts as a layout, although that path does not exist", address)
	}
	if got, want := refFromSource(address), "me/org/app:1"; got != want {
		t.Errorf("refFromSource(%q) = %q, want %q", address, got, want)
	}
	if err := os.MkdirAll("ghcr.io/org/app", 0o700); err != nil {
		t.Fatal(err)
	}
	if !isLayout(address) || !isImage(address) {
		t.Errorf("%s does not count as a layout, although that path exists", address)
	}
}
