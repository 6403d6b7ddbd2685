package retention

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// Earlier releases saved no names, or only those of other registries.
func TestNamesOfEarlierPins(t *testing.T) {
	t.Parallel()
	const tag, release = "quay.io/org/app:1", "alice/app:1"
	root := digest.FromString("image")
	for name, tt := range map[string]struct {
		rec            pinRecord
		saved, follows string
		want           []string // a followed name begins with +
	}{
		"pushed":           {want: []string{root.String()}},
		"tag":              {rec: pinRecord{Name: "quay.io:443/org/app:1"}, want: []string{tag}},
		"two tags":         {rec: pinRecord{Name: tag}, saved: tag + " " + tag + "0", want: []string{tag, tag + "0"}},
		"followed":         {rec: pinRecord{Name: tag, Follows: tag}, follows: tag, want: []string{"+" + tag}},
		"release":          {rec: pinRecord{Author: "alice", Name: "app:1"}, want: []string{release}},
		"tag, and release": {rec: pinRecord{Author: "alice", Name: "app:1"}, saved: tag, want: []string{tag, release}},
		"release, pinned and followed": {
			rec: pinRecord{Author: "alice", Name: "app:1"}, follows: "alice/app", want: []string{release, "+alice/app"},
		},
		"tag, and followed release": {
			rec: pinRecord{Author: "alice", Name: "app:1"}, saved: tag, follows: release, want: []string{tag, "+" + release},
		},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			tt.rec.Digest = root
			for text := range strings.FieldsSeq(tt.saved) {
				tt.rec.names = append(tt.rec.names, pinName{text: text})
			}
			var followers pinNames
			if tt.follows != "" {
				followers = pinNames{{text: tt.follows, isFollowed: true}}
			}
			var got []string
			n.check(n.pinner.deps.Records.Update(tt.rec.write))
			n.check(n.pinner.deps.Records.View(func(tx kv.Txn) error {
				for _, name := range readPinNames(tx, tt.rec, followers) {
					if name.isFollowed {
						name.text = "+" + name.text
					}
					got = append(got, name.text)
				}
				return nil
			}))
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("names (-want +got):\n%s", diff)
			}
		})
	}
}
