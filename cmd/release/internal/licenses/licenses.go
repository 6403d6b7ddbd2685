// Package licenses collects the licences and notices that must be distributed with a Go program.
//
// It copies the files that apply to each linked package: those in its directory, and in the directories above it
// within its module. It does not judge their terms.
package licenses

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// FileName is the name of the collected text in packages, archives and the image.
const FileName = "THIRD_PARTY_LICENSES"

const preface = `dockchain contains the following software, each under its own licence.

The modules are unmodified. You can get the source code of each, including those
under the Mozilla Public License 2.0, at the address below its name. The command
"go mod download -json MODULE@VERSION" downloads exactly the version named here.

Go's runtime and standard library (https://go.dev/dl/) have the same copyright,
LICENSE and PATENTS as golang.org/x/sys below.

The root certificates come from Mozilla's NSS (https://hg.mozilla.org/projects/nss),
under the Mozilla Public License 2.0 (https://mozilla.org/MPL/2.0/).
`

var (
	licenseName = regexp.MustCompile(`(?i)^((un|third.party.)?licen[sc]es?|copying)([-_.]|$)`)
	noticeName  = regexp.MustCompile(`(?i)^(notices?|patents|copyright)([-_.]|$)`)
)

// Collect returns one text for all modules that the packages link, when they are built with the environment env. The
// text is the same on every machine. Collect fails if a module has no licence.
func Collect(ctx context.Context, env []string, packages ...string) ([]byte, error) {
	modules, err := linkedModules(ctx, env, packages)
	if err != nil {
		return nil, fmt.Errorf("listing the linked modules: %w", err)
	}
	text := bytes.NewBufferString(preface)
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		m := modules[name]
		if err := m.writeSection(text, os.DirFS(m.Dir)); err != nil {
			return nil, fmt.Errorf("collecting the licences of %s: %w", name, err)
		}
	}
	return text.Bytes(), nil
}

// writeSection appends the module's name, source address and legal files to text. source has the module's files.
func (m *module) writeSection(text *bytes.Buffer, source fs.FS) error {
	files, err := legalFiles(source, m.packageDirs)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(files, licenseName.MatchString) {
		return fmt.Errorf("no file such as LICENSE or COPYING in %s", m.Dir)
	}
	fmt.Fprintf(text, "\n%s\n%s@%s\nSource: %s\n", strings.Repeat("=", 80), m.Path, m.Version, m.sourceURL())
	for _, file := range files {
		content, err := fs.ReadFile(source, file)
		if err != nil {
			return err
		}
		fmt.Fprintf(text, "\n--- %s ---\n\n%s\n", file, bytes.TrimRight(content, "\n"))
	}
	return nil
}

// legalFiles returns the sorted paths of the licences and notices in packageDirs and their parents. A directory with
// such a name, such as LICENSES, counts with all its files.
func legalFiles(source fs.FS, packageDirs []string) (files []string, _ error) {
	searched := map[string]bool{}
	for _, dir := range packageDirs {
		for ; !searched[dir]; dir = path.Dir(dir) {
			searched[dir] = true
		}
	}
	err := fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		legal := slices.ContainsFunc(strings.Split(name, "/"), isLegalName)
		if entry.IsDir() && !legal && !searched[name] {
			return fs.SkipDir
		}
		if !entry.IsDir() && legal && path.Ext(name) != ".go" {
			files = append(files, name)
		}
		return nil
	})
	return files, err
}

func isLegalName(name string) bool {
	return licenseName.MatchString(name) || noticeName.MatchString(name)
}
