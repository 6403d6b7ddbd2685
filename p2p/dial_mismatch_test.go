package p2p

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

func TestMismatchBehindAName(t *testing.T) {
	t.Parallel()
	h, former, next := openHost(t, nil), stranger(t).ID(), openHost(t, nil)
	addr := strings.NewReplacer("/ip4/127.0.0.1", "/dns4/localhost", next.ID().String(), former.String()).
		Replace(next.Addrs()[0])
	dial(t, func() error {
		err := h.Connect(t.Context(), addr)
		if m, ok := errors.AsType[*peeraddr.MismatchError](err); ok && m.Actual[0] == next.ID() {
			return nil
		}
		return errors.Join(errors.New("no mismatch"), err)
	})
}
