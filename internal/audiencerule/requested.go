package audiencerule

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
)

// requestedFile exists in a data directory if "dockchain run --detach" found the node running, and was meant for
// another network than its open one. It holds that network's name, and no secret. The node's flags and variables last
// through a restart, and this sign must too, so it is not kept in memory.
const requestedFile = "network.requested"

// RememberRequest records that the running node of home was asked for network. The name is "" for an invitation that
// cannot be read.
func RememberRequest(home, network string) error {
	return durable.Write(filepath.Join(home, requestedFile), []byte(network+"\n"), 0o600)
}

// RememberedRequest returns the sign that [RememberRequest] has recorded. It counts as an invitation, so that the
// node's other users can go on publishing to their repositories. A record that cannot be read still counts.
func RememberedRequest(home string) (Sign, bool) {
	b, err := os.ReadFile(filepath.Join(home, requestedFile))
	s := Sign{Kind: Invitation, Source: Setting, Network: strings.TrimSpace(string(b))}
	s.Text = "run --detach has asked this node for the network " + s.Network
	if s.Network == "" {
		s.Text = "run --detach has given this node an invitation"
	}
	return s, !errors.Is(err, fs.ErrNotExist)
}

// ForgetRequest deletes the record, for a node that starts with new flags and variables.
func ForgetRequest(home string) error {
	if err := os.Remove(filepath.Join(home, requestedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
