package membership

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/private/members"
)

// leftInvitationsFile has the key IDs of invitations to networks that the user has left, one on each line. It is in the
// primary data directory, so it outlasts the folder of a further network.
const leftInvitationsFile = "invitations.left"

func leftInvitations(home string) ([]string, error) {
	b, err := os.ReadFile(filepath.Join(home, leftInvitationsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(string(b)), err
}

// HasLeft reports whether the user has left the network of i, so that a start must not use i again.
func HasLeft(home string, i members.Invitation) (bool, error) {
	ids, err := leftInvitations(home)
	return slices.Contains(ids, i.KeyID()), err
}

// RememberLeaving lists in primaryHome the invitations with which a start could rejoin the network that is called name
// here, and has the data directory home. These are its current invitation, and atStart, which may be nil.
func RememberLeaving(primaryHome, name, home string, atStart *members.Invitation) error {
	ids, err := leftInvitations(primaryHome)
	if err != nil {
		return err
	}
	if p, _ := Read(home); p != nil { // a broken network may have none
		name = p.Network
		ids = append(ids, p.KeyID())
	}
	if atStart != nil && atStart.Network == name {
		ids = append(ids, atStart.KeyID())
	}
	slices.Sort(ids)
	text := strings.Join(slices.Compact(ids), "\n") + "\n"
	return durable.Write(filepath.Join(primaryHome, leftInvitationsFile), []byte(text), 0o600)
}
