package healing

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/damage"
	"github.com/dockchains/dockchain/internal/dirtree"
	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/blobs"
)

// unclaimedFile lists digests, one on each line. Its last line is "sum" and the digest of the lines before.
const unclaimedFile = "unclaimed"

// keepUnclaimed lists all blobs and public posts, because any of them may be the only copy.
func (d Dir) keepUnclaimed(content *blobs.Store) error {
	posts, err := dirtree.List(d.path("talk"))
	if err != nil {
		return err
	}
	var list strings.Builder
	for _, post := range posts {
		fmt.Fprintln(&list, digest.NewDigestFromEncoded(digest.SHA256, post.Name()))
	}
	err = content.Walk(func(blob digest.Digest, _ int64) error {
		fmt.Fprintln(&list, blob)
		return nil
	})
	if err != nil || list.Len() == 0 {
		return err
	}
	return durable.Write(d.path(unclaimedFile), []byte(withSum(list.String())), 0o600)
}

func withSum(list string) string { return list + "sum " + digest.FromString(list).String() + "\n" }

// UnclaimedFile returns the path of the list behind [Dir.Unclaimed], or "" if there is none.
func (d Dir) UnclaimedFile() string {
	if !d.has(unclaimedFile) {
		return ""
	}
	return d.path(unclaimedFile)
}

// Unclaimed returns the content that must stay because its records were lost. The user releases it by deleting the list.
func (d Dir) Unclaimed() (map[digest.Digest]bool, error) {
	var all map[digest.Digest]bool
	b, err := os.ReadFile(d.path(unclaimedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		all, err = parseUnclaimed(string(b))
	}
	return all, damage.Classify(d.path(unclaimedFile), err, "push the images that you need again, then delete the file")
}

func parseUnclaimed(text string) (map[digest.Digest]bool, error) {
	list, _, _ := strings.Cut(text, "sum ")
	if text != withSum(list) {
		return nil, errors.New("its checksum does not match")
	}
	all := map[digest.Digest]bool{}
	for line := range strings.FieldsSeq(list) {
		all[digest.Digest(line)] = true
	}
	return all, nil
}
