package membership

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// These files are beside the invitation.
const (
	networkNameFile = "called"
	leftFile        = "left"
)

const invitationFix = "put the file " + datadir.InvitationFile + " back from a backup, " +
	"or save this member's invitation in it"

// State is this node's saved membership of a private network.
type State struct {
	members.Invitation
	LocalName string // the network's name on this machine
	HasLeft   bool
}

// Read reads the membership files in home. It returns nil if the network is not private.
func Read(home string) (*State, error) {
	path := filepath.Join(home, datadir.InvitationFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	i, err := members.Parse(string(b))
	if err != nil {
		return nil, &damage.Error{Path: path, Cause: err, Fix: invitationFix}
	}
	localName, _ := os.ReadFile(filepath.Join(home, networkNameFile)) // the name defaults to i.Network
	_, absent := os.Stat(filepath.Join(home, leftFile))
	p := &State{i, cmp.Or(strings.TrimSpace(string(localName)), i.Network), absent == nil}
	if datadir.IsSecondary(home) {
		p.LocalName = filepath.Base(home)
	}
	return p, nil
}

// Write saves a private network's invitation and local name in home, and removes the "left" marker.
func Write(home string, i members.Invitation, localName string) error {
	if err := datadir.Create(home); err != nil {
		return fmt.Errorf("making the data directory: %w", err)
	}
	if err := durable.Write(filepath.Join(home, networkNameFile), []byte(localName+"\n"), 0o600); err != nil {
		return err
	}
	if err := durable.Write(filepath.Join(home, datadir.InvitationFile), []byte(i.Encode()+"\n"), 0o600); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(home, leftFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// PlaceholderFounder returns a dummy author ID for the invitation to a newly created private network. It is used until
// the network's data directory has an author, who is the real founder.
func PlaceholderFounder() ledger.AuthorID {
	return ledger.AuthorIDOf([]byte("the author of this data directory"))
}

// MarkLeft records that the user has left the private network of the data directory home.
func MarkLeft(home string) error { return durable.Write(filepath.Join(home, leftFile), nil, 0o600) }

// LostInvitationError returns the error for a data directory whose database is a private network's, and which has no
// invitation.
func LostInvitationError(home string) error {
	const cause = "it belongs to a private network, and its file " + datadir.InvitationFile + " is gone"
	return &damage.Error{Path: home, Cause: fmt.Errorf("%w: %s", api.ErrBadInvitation, cause), Fix: invitationFix}
}

// NetworksIn lists the networks of a data directory, primary first. It opens no database, so only Name, Network,
// Private, First and Location are set.
func NetworksIn(home string) ([]api.Network, error) {
	names, err := datadir.SecondaryNames(home)
	if err != nil {
		return nil, err
	}
	b, err := os.ReadFile(filepath.Join(home, "network"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	open := strings.TrimSpace(string(b))
	all := []api.Network{{Name: open, Network: open, First: true, Location: home}}
	for _, name := range names {
		all = append(all, api.Network{Name: name, Network: name, Private: true, Location: datadir.SecondaryHome(home, name)})
	}
	for i, n := range all {
		if p, _ := Read(n.Location); p != nil { // opening the network reports any error
			all[i].Name, all[i].Network, all[i].Private = p.LocalName, p.Network, true
		}
	}
	return all, nil
}
