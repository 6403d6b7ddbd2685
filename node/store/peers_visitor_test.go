package store

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestSavedPeerNeverBecomesVisitor(t *testing.T) {
	t.Parallel()
	s, yes, no := open(t), new(true), new(false)
	for i, step := range []struct {
		id         string
		save, want *bool
	}{{"new", yes, yes}, {"new", no, no}, {"new", yes, no}, {"old", nil, nil}, {"old", yes, nil}, {"old", no, no}} {
		seen := time.Unix(1_795_190_400, 0).AddDate(0, 0, i)
		if err := s.SavePeers(Peer{ID: step.id, Addrs: []string{"a"}, Seen: seen, Visitor: step.save}); err != nil {
			t.Fatal(err)
		}
		if got, err := s.Peers(); err != nil || !cmp.Equal(got[0].Visitor, step.want) {
			t.Errorf("step %d: %+v, %v", i, got, err)
		}
	}
}
