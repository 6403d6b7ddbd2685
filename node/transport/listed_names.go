package transport

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/distribution/reference"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/strictjson"
	"github.com/dockchains/dockchain/node/api"
)

// legacyFile lists an archive's names as {"app":{"1.0":"<id of the last layer>"}}. Docker loads images by it if the
// archive has no manifest.json, so its names count although this package reads no image by it.
const legacyFile = "repositories"

// entryNames returns the names that clients may give to an entry of index.json. They disagree on which annotation
// counts, so both do. A bare tag is not a name.
func entryNames(annotations map[string]string) []string {
	list := annotations[annotationName] // BuildKit writes several
	if ref := annotations[ocispec.AnnotationRefName]; strings.ContainsAny(ref, ":/") {
		list += "," + ref
	}
	return familiarNames(strings.Split(list, ","))
}

// familiarNames returns the valid ones of names as Docker shows them, each once. A name may have a digest: containerd
// stores it without comparing that with the image.
func familiarNames(names []string) (all []string) {
	seen := map[string]bool{}
	for _, name := range names {
		ref, err := reference.ParseDockerRef(name)
		if err == nil && !seen[ref.String()] {
			seen[ref.String()] = true
			all = append(all, reference.FamiliarString(ref))
		}
	}
	return all
}

// legacyNames returns the names in the file "repositories", each with the id of its top layer.
func legacyNames(b []byte) (map[string]string, error) {
	var repositories map[string]map[string]string
	if err := strictjson.Unmarshal(b, &repositories); err != nil {
		return nil, fmt.Errorf("reading %s: %w: %w", legacyFile, api.ErrBadArchive, err)
	}
	all := map[string]string{}
	for repository, tags := range repositories {
		for tag, id := range tags {
			all[repository+":"+tag] = id
		}
	}
	return all, nil
}

// readItems returns the images in t's manifest.json. It returns none if the file is missing, or is the manifest of
// skopeo's "dir:".
func readItems(t tree) ([]archiveItem, error) {
	b, err := readText(t, archiveFile)
	if errors.Is(err, fs.ErrNotExist) || strings.HasPrefix(strings.TrimSpace(string(b)), "{") {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	items, err := parseArchive(b)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", archiveFile, err)
	}
	return items, nil
}
