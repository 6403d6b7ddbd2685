package membership

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
)

// isInvitation reports whether s is an invitation, or a fragment of one with secrets, rather than a file name.
func isInvitation(s string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimLeft(s, " \t\r\n\"'<`")), members.Scheme) ||
		strings.Contains(s, "?member=") || strings.Contains(s, "secret=") || strings.Contains(s, "&key=")
}

// ReadInvitation returns fileOrLine if it is an invitation, and otherwise the text of the file that it names.
func ReadInvitation(fileOrLine string) (string, error) {
	if isInvitation(fileOrLine) {
		return fileOrLine, nil
	}
	f, err := os.Open(fileOrLine)
	if err != nil {
		return "", fmt.Errorf("reading the invitation: %w", err)
	}
	defer f.Close()
	b, err := typed.ReadRaw(f, 2*members.MaxText)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, err)
	}
	text, err := InvitationText(b)
	if errors.Is(err, typed.ErrNotText) {
		return "", fmt.Errorf("%s: %w", fileOrLine, err)
	}
	return text, err
}

// ErrEmptyInvitation means that the file or pipe of an invitation is blank, as it is when a script lacks its secret.
var ErrEmptyInvitation = fmt.Errorf("%w: it is empty", api.ErrBadInvitation)

// InvitationText converts the bytes of an invitation file or pipe to UTF-8 text. Blank input is an error.
func InvitationText(b []byte) (string, error) {
	text, err := typed.Decode(b)
	if errors.Is(err, filetype.WebPage) {
		text, err = string(b), nil // it may be an HTML email, which is checked below
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, err)
	}
	if strings.TrimSpace(text) == "" {
		return "", ErrEmptyInvitation
	}
	if m := filetype.Detect(b); m != "" && !strings.Contains(strings.ToLower(text), members.Scheme) {
		if _, err := members.Parse(text); err != nil { // an HTML email may have one that is split across lines
			return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, m)
		}
	}
	return text, nil
}

// InvitationOf parses req.Invitation, or creates the founder's invitation to a new network if it is empty. It also
// returns the network's local name.
func InvitationOf(req api.NetworkRequest) (i members.Invitation, localName string, err error) {
	localName = api.NormalizeNetworkName(req.Name)
	if req.Invitation == "" {
		i, err = members.NewNetwork(localName, cmp.Or(api.NormalizeNetworkName(req.Member), "founder"))
		i.Founder = PlaceholderFounder()
		return i, localName, err
	}
	if i, err = members.Parse(req.Invitation); err != nil {
		return i, "", err
	}
	localName = cmp.Or(localName, i.Network)
	return i, localName, api.CheckNetworkName(localName)
}
