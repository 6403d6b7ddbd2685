package tags

import (
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func imageAt(text string, second int64) *pulled.TagRecord {
	root := image.Descriptor{MediaType: image.MediaTypeDockerManifest, Digest: digest.FromString(text), Size: 1}
	return &pulled.TagRecord{Root: root, Checked: time.Unix(second, 0), Anonymous: true}
}

func TestMembersImageAgainstRefusal(t *testing.T) {
	t.Parallel()
	denial, deletion := &refusal{At: time.Unix(5, 0)}, &refusal{At: time.Unix(5, 0), Missing: true}
	for name, c := range map[string]struct {
		own     answer
		heardAt int64
		want    *refusal
	}{
		"before the deletion":      {answer{Node: deletion}, 4, deletion},
		"after the deletion":       {answer{Node: deletion, Anonymous: deletion}, 6, nil},
		"after the node's refusal": {answer{Anonymous: denial}, 6, denial},
		"after a member's refusal": {answer{Heard: denial}, 6, nil},
	} {
		if c.own.hearImage(*imageAt("app", c.heardAt), time.Now()); c.own.refusalFor(false) != c.want {
			t.Errorf("%s: got %+v", name, c.own)
		}
	}
}

// fullBucket refuses writes while isFull is set.
type fullBucket struct {
	kv.Bucket
	isFull bool
}

func (b *fullBucket) Update(f func(kv.Txn) error) error {
	if b.isFull {
		return syscall.ENOSPC
	}
	return b.Bucket.Update(f)
}

func TestAnswerSurvivesFullDiskAndFlood(t *testing.T) {
	t.Parallel()
	disk := &fullBucket{&kv.Mem{}, true}
	m := LoadAnswers(disk, time.Now, authortest.DiscardLogger)
	m.change("app", func(a *answer) { a.Image = imageAt("app", 1) })
	m.save()
	for i := range 2 * maxEmptyAnswers {
		m.change(strconv.Itoa(i), func(a *answer) { a.Node = &refusal{At: time.Unix(int64(2+i), 0), Missing: true} })
	}
	disk.isFull = false
	m.save()
	m = LoadAnswers(disk, time.Now, authortest.DiscardLogger)
	if m.get("app").Image == nil || len(m.byName) > maxEmptyAnswers*12/10 {
		t.Errorf("got %+v among %d answers", m.get("app"), len(m.byName))
	}
}

func FuzzDecodeAnswer(f *testing.F) {
	f.Add(peers.Encode(answer{Image: imageAt("app", 1), Node: &refusal{Reason: "no"}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if a, err := decodeAnswer(b); err == nil && a.Image != nil && image.CheckDigest(a.Image.Root.Digest) != nil {
			t.Errorf("%q has digest %q", b, a.Image.Root.Digest)
		}
	})
}
