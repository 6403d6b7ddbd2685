package accounts

import (
	"net/netip"
	"testing"
)

// A client that has reset its connection does not pass for the next socket with its address.
//
// It is not parallel, because other tests start programs. Between fork and exec, a child keeps closed sockets open.
func TestClientOfAfterReuse(t *testing.T) {
	l, table := listen(t, "127.0.0.1:0")
	// No other test has this address, so none can take the port meanwhile.
	first, accepted := connect(t, l, netip.MustParseAddrPort("127.59.0.1:0"))
	from := addrPortOf(first.LocalAddr())
	if err := reset(first); err != nil {
		t.Fatal(err)
	}
	awaitEnd(accepted)

	listener, _ := listen(t, from.String())
	if s, err := table.clientOf(accepted); err == nil {
		t.Errorf("a listener counts as the client: %+v", s)
	}
	_ = listener.Close()

	_, second := connect(t, l, from)
	if s, err := table.clientOf(accepted); err == nil {
		t.Errorf("a later connection counts as the client: %+v", s)
	}
	if _, err := table.clientOf(second); err != nil {
		t.Errorf("the later connection: %v", err)
	}
}

func TestClientOfComparesAddresses(t *testing.T) {
	t.Parallel()
	l, table := listen(t, "127.0.0.1:0")
	first, one := connect(t, l, netip.MustParseAddrPort("127.59.0.2:0"))
	_, other := connect(t, l, netip.AddrPortFrom(netip.MustParseAddr("127.59.0.3"), addrPortOf(first.LocalAddr()).Port()))
	a, errA := table.clientOf(one)
	b, errB := table.clientOf(other)
	if errA != nil || errB != nil || a.inode == b.inode {
		t.Errorf("two clients with one port are %+v, %v and %+v, %v", a, errA, b, errB)
	}
	if !a.isInThisProcess() {
		t.Errorf("the test's own socket %+v is not in this process", a)
	}
}

// It is not parallel, for the same reason as TestClientOfAfterReuse.
func TestOpenSocketTableNeedsItsListener(t *testing.T) {
	l, _ := listen(t, "127.59.0.4:0")
	_ = l.Close()
	if _, err := openSocketTable(l.Addr()); err == nil {
		t.Error("the table has found a socket that does not exist")
	}
}
