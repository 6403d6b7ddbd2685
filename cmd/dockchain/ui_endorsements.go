package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// transferLines formats the transfers of a repository between authors, one per line.
func transferLines(moves []api.Move) []string {
	var lines []string
	for _, m := range moves {
		line := fmt.Sprintf("moved: entry %d of %s gives %s to %s", m.Transfer, m.From, m.Repo, m.To)
		if m.Accept > 0 {
			line += fmt.Sprintf(", who accepts it in entry %d", m.Accept)
		} else {
			line += ", who has not accepted it yet"
		}
		lines = append(lines, line)
	}
	return lines
}

// opinionLines formats an image's timestamp, endorsements and attestations.
func opinionLines(u *ui, o api.Opinions) []string {
	var lines []string
	if o.Dated != nil {
		lines = append(lines, o.Dated.String())
	}
	if n := len(o.Endorsements); n > 0 {
		lines = append(lines, "endorsed by "+plural(n, "author")+knownCountText(o.Endorsements)+":")
	}
	for _, e := range o.Endorsements {
		line := "  " + endorserName(e)
		if e.Role != "" {
			line += " as " + e.Role
		}
		if e.Unconfirmed {
			line += " (not checked for revocation)"
		}
		switch comment := u.quote(oneLine(e.Comment)); {
		case comment == "":
			lines = append(lines, line)
		case u.isTableOnTerminal():
			lines = append(lines, line+":", "    "+comment)
		default:
			lines = append(lines, line+": "+comment)
		}
	}
	if len(o.Attestations) > 0 {
		lines = append(lines, "attested:")
	}
	for _, a := range o.Attestations {
		if a.Sealed != nil {
			lines = append(lines, sealedLines(a.Name, a.Entry, a.Sealed)...)
			continue
		}
		line := fmt.Sprintf("  %s  by %s, entry %d", oneLine(a.PredicateType), a.Name, a.Entry)
		if a.Content != nil {
			line += fmt.Sprintf(", in %s (%s)", a.Content.Digest, units.Bytes(a.Content.Size))
		}
		lines = append(lines, line)
	}
	return lines
}

// knownCountText returns a text suffix saying how many of the endorsements in all come from people whom the user
// trusts. If there are none, it counts the people to whom the user has given an alias.
func knownCountText(all []api.Endorsement) string {
	trusted, named := 0, 0
	for _, e := range all {
		if e.Person != "" {
			trusted++
		}
		if e.Trusted {
			named++
		}
	}
	if trusted > 0 {
		return fmt.Sprintf(", %d of whom you trust", trusted)
	}
	return fmt.Sprintf(", %d of whom you named", named)
}

// endorserName returns the display name of an endorsement's signer.
func endorserName(e api.Endorsement) string {
	switch {
	case e.Person != "" && e.Key != "":
		return e.Person + ", with OpenPGP,"
	case e.Person != "":
		return e.Person
	case e.Key != "":
		return "whoever has the OpenPGP key " + strings.TrimPrefix(e.Key, "openpgp:") + ", unknown here,"
	}
	return e.Name
}

func voucherText(v api.Voucher) string {
	return fmt.Sprintf("%s  until %s", v.Name, v.Until.UTC().Format(time.DateOnly))
}

// statementView returns the output of a command that appended a log entry.
func statementView(s api.Said) view {
	line := fmt.Sprintf("signed entry %d, %s: %s", s.Entry, s.Type, oneLine(s.What))
	if s.Existed {
		line = fmt.Sprintf("entry %d says so already, %s: %s", s.Entry, s.Type, oneLine(s.What))
	}
	return view{value: s, names: []string{fmt.Sprint(s.Entry)}, lines: []string{line}}
}
