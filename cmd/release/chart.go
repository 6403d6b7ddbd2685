package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var chartVersion = regexp.MustCompile(`(?m)^version:.*$`)

// writeChart packages the Helm chart of the source tree root into the directory out, and returns the file's name.
func (r release) writeChart(root, out string) (string, error) {
	version := strings.TrimPrefix(r.version, "v")
	chart := os.DirFS(filepath.Join(root, "cmd", "release", "chart"))
	var files []archiveFile
	err := fs.WalkDir(chart, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(chart, name)
		if name == "Chart.yaml" {
			content = chartVersion.ReplaceAllLiteral(content, fmt.Appendf(nil, "version: %q\nappVersion: %[1]q", version))
		}
		files = append(files, archiveFile{name, 0o644, content})
		return err
	})
	if err != nil {
		return "", err
	}
	name := "dockchain-" + version + ".tgz"
	return name, writeTarball(filepath.Join(out, name), "dockchain", files, r.time)
}
