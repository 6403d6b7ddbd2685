//go:build e2e

package install

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// keptTar is a node's cached description of a gzip layer. seed.Tar documents its file.
type keptTar struct {
	Digest       digest.Digest
	Size         int64
	Index, Info  []byte
	Places, Ends json.RawMessage
}

// lie has alice publish the image lie:1 with a false description of its lowest layer.
func (l *earlyLab) lie(change func(*keptTar)) {
	l.t.Helper()
	img := earlyImage(l.t, "lie")
	img.Blobs[0] = quickGzip(img.Blobs[0])
	path := filepath.Join(l.alice.Home(), "chunks", "tars", digest.FromBytes(img.Blobs[0].Data).Encoded())
	b, err := os.ReadFile(path)
	if err != nil {
		l.t.Fatal(err)
	}
	var tar keptTar
	offset := b[len(b)-8:]
	begin := binary.BigEndian.Uint64(offset)
	if err := json.Unmarshal(b[begin:len(b)-len(offset)-crc32.Size], &tar); err != nil {
		l.t.Fatal(err)
	}
	change(&tar)
	text, err := json.Marshal(tar)
	if err != nil {
		l.t.Fatal(err)
	}
	b = slices.Concat(b[:begin], text)
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	if err := os.WriteFile(path, append(b, offset...), 0o600); err != nil {
		l.t.Fatal(err)
	}
	img.Blobs[0].DiffID = tar.Digest
	l.alice.Publish("lie:1", img)
}

// A layer that its author misdescribed is detected once it is fully downloaded, and is then withdrawn even from
// running containers.
func TestEarlyStartOfALie(t *testing.T) {
	t.Parallel()
	for why, change := range map[string]func(*keptTar){
		"other files than its index": func(tar *keptTar) { tar.Index = bytes.Replace(tar.Index, []byte("data/10"), []byte("data/xx"), 1) },
		"it unpacks to other bytes": func(tar *keptTar) {
			other := digest.FromString("another layer")
			tar.Digest, tar.Info = other, bytes.Replace(tar.Info, []byte(tar.Digest.Encoded()), []byte(other.Encoded()), 1)
		},
	} {
		t.Run(why, func(t *testing.T) {
			t.Parallel()
			l := earlyLabWith(t, 2, nil, true)
			l.lie(change)
			bob := l.useNode(1)
			l.limit(l.alice, 4*trickle)
			c := l.run("alice/lie:1")
			l.limit(l.alice, 0)
			l.awaitMounts("a withdrawn layer", func(m api.MountsStatus) bool {
				return slices.ContainsFunc(m.Layers, func(l api.MountStatus) bool { return l.State == api.MountFailed && strings.Contains(l.Why, why) })
			})
			testnet.Await(t, "the layer to be unmounted", func() bool {
				files, _ := filepath.Glob(l.dir + "/mounts/store/overlay/*/diff/reader")
				return len(files) == 0
			})
			c.fails("data/20", eio)
			if out := l.command(bob.Home(), "doctor"); !strings.Contains(out, "a layer of alice/lie:1 is not mounted") {
				t.Errorf("doctor says\n%s", out)
			}
			l.podman.Must("rmi", "--force", l.registry+"/alice/lie:1")
		})
	}
}

// An invalid layer index, or a rule that needs another person's signature, turns a lazy pull into an ordinary one.
func TestEarlyStartIsRefused(t *testing.T) {
	t.Parallel()
	l := earlyLabWith(t, 3, nil, true)
	l.lie(func(tar *keptTar) { tar.Index = tar.Index[:len(tar.Index)-3] })
	bob, carol := l.useNode(1), l.nodes.Node(2)
	l.run("alice/lie:1").reads("word", []byte("lie"))
	if out := l.command(bob.Home(), "fetches"); !strings.Contains(out, "no early start: the layer cannot be mounted") {
		t.Errorf("fetches says\n%s", out)
	}

	l.alice.Publish("app:2", testnet.Image{Blobs: []testnet.Blob{fixture.TarOfFiles(t, 33, earlyFile)}})
	fixture.Trust(t, bob, map[string]*testnet.Node{"carol": carol}).Require(1, "alice/*")
	if out := l.command(carol.Home(), "endorse", fixture.AuthorID(t, l.alice)+"/app:2"); strings.Contains(out, "dockchain:") {
		t.Fatal(out)
	}
	testnet.AwaitNil(t, "a pull with carol's signature", func() error {
		_, err := l.podman.Try("pull", "--tls-verify=false", l.registry+"/alice/app:2")
		return err
	})
	if out := l.command(bob.Home(), "fetches"); !strings.Contains(out, "no early start: your rules need the signatures of others") {
		t.Errorf("fetches says\n%s", out)
	}
}
