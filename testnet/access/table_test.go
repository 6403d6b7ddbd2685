package access

// The table of docs/privacy.md. One node, the holder, gets an image in each way, and every requester asks for each.

import (
	"slices"
	"strings"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The cells of the table, besides n/a.
const (
	always     = "yes"   // gets the image from the holder, also in an outage
	afterCheck = "check" // the same, once the registry has agreed
	never      = "-"     // gets no byte, under any name
)

// A wayIn is a row of the table.
type wayIn struct {
	cells string // in the order of waysOut
	name  string
	enter func(*accessLab) *world.Image
}

var waysIn = []wayIn{
	// local, login, user, mount, served, guest, share, neighbour, member, member with login, stranger
	{"yes yes   yes -   yes   yes   yes yes yes yes   -  ", "a public registry", inPublic},
	{"yes yes   yes -   yes   yes   yes yes yes yes   -  ", "the same, logged in", inPublicWithLogin},
	{"yes yes   yes -   check check yes yes yes yes   -  ", "a neighbour", inFromNeighbour},
	{"yes yes   yes -   -     -     yes -   yes yes   -  ", "a private address", inIntranet},
	{"yes yes   yes -   yes   yes   yes -   yes yes   -  ", "the same, opened by you", inServedIntranet},
	{"yes yes   -   -   -     -     -   -   -   check -  ", "the node's login", inNodeLogin},
	{"yes yes   -   -   -     -     -   -   -   check -  ", "the same, via a member", inFromMember},
	{"-   check -   -   -     -     -   -   -   check -  ", "a client's login", inClientLogin},
	{"-   check -   -   -     -     -   -   -   check -  ", "containerd's store", inContainerd},
	{"yes yes   yes yes -     -     -   -   -   -     -  ", "a push", inPush},
	{"yes yes   yes -   yes   yes   n/a yes yes yes   yes", "a public release", inRelease},
	{"yes yes   yes -   -     -     -   -   -   -     -  ", "a private network", inPrivateRelease},
}

var waysOut = []string{
	"local", "local with login", "user", "mount", "served", "guest", "share",
	"neighbour", "member", "member with login", "stranger",
}

func (in wayIn) cell(out string) string { return strings.Fields(in.cells)[slices.Index(waysOut, out)] }
