package swarm

import (
	"net"
	"testing"

	"github.com/anacrolix/dht/v2/krpc"
)

func TestMentionsCountOnceForEachMachine(t *testing.T) {
	t.Parallel()
	seen, named := mentions{}, krpc.NodeAddr{IP: net.ParseIP("11.0.0.1"), Port: 4747}
	for port, tt := range []struct {
		from string
		want int
	}{{"11.1.0.1", 1}, {"11.1.0.1", 0}, {"11.2.0.1", 1}, {"2001:db8::1", 1}, {"2001:db8::2", 0}} {
		got := seen.add(krpc.NodeAddr{IP: net.ParseIP(tt.from), Port: port}, []krpc.NodeAddr{named, named})
		if len(got) != tt.want {
			t.Errorf("response %d, from %s: %v, want %d addresses", port, tt.from, got, tt.want)
		}
	}
}
