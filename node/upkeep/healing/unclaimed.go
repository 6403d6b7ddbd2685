package healing

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/damage"
)

// unclaimedFile lists digests, one on each line. Its last line is "sum" and the digest of the lines before.
const unclaimedFile = "unclaimed"

// KeepAllContent lists all blobs and public posts, because any of them may be the only copy.
func (d Dir) KeepAllContent(content *blobs.Store) error {
	posts, err := filesys.ListDir(d.path("talk"))
	if err != nil {
		return err
	}
	var all []digest.Digest
	for _, post := range posts {
		all = append(all, digest.NewDigestFromEncoded(digest.SHA256, post.Name()))
	}
	err = content.Walk(func(blob digest.Digest, _ int64) error {
		all = append(all, blob)
		return nil
	})
	if err != nil {
		return err
	}
	return d.writeUnclaimed(all)
}

func (d Dir) addUnclaimed(more []digest.Digest) error {
	if len(more) == 0 {
		return nil
	}
	listed, err := d.Unclaimed()
	if err != nil {
		return err
	}
	return d.writeUnclaimed(slices.AppendSeq(more, maps.Keys(listed)))
}

func (d Dir) writeUnclaimed(all []digest.Digest) error {
	if len(all) == 0 {
		return nil
	}
	slices.Sort(all)
	var list strings.Builder
	for _, blob := range slices.Compact(all) {
		fmt.Fprintln(&list, blob)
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
