package swarm

import (
	"reflect"
	"testing"

	"github.com/anacrolix/torrent"
)

// The computed offset points at the library's peakRequests field and touches no other field.
func TestPeakRequestsIsFound(t *testing.T) {
	t.Parallel()
	p := findPeakRequests()
	if !p.known {
		t.Fatal("the library has no such field any more: see request_pacing.go for what to do about it")
	}
	var pc torrent.PeerConn
	*p.of(&pc) = 77
	v := reflect.ValueOf(&pc).Elem()
	if got := v.FieldByName("peakRequests").Int(); got != 77 {
		t.Errorf("it reads as %d", got)
	}
	v.FieldByName("PeerMaxRequests").SetInt(0)
	*p.of(&pc) = 0
	if !v.IsZero() {
		t.Error("something else was written")
	}
}
