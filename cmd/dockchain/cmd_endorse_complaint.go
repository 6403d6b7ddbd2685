package main

import (
	"errors"
	"os"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// complaintRegexp matches endorsement comments that sound like complaints. A match only triggers a warning and a
// confirmation prompt.
var complaintRegexp = lazyregexp.New(`(?i)\b(doe?s ?n[o'’]?t|don['’]t|not (start|work|run|safe|trust)\w*|` +
	`can ?no?['’]?t|won['’]t|broken|crash\w*|fail(s|ed|ing)?|bug(s|gy)?|` +
	`malware|virus|vulnerab\w+|insecure|unsafe|useless|terrible)\b`)

// confirmEndorsement asks for confirmation if comment sounds like a complaint, because an endorsement vouches for the
// image whatever its comment says. Without a terminal it only warns.
func (g *global) confirmEndorsement(comment string) error {
	if !complaintRegexp().MatchString(comment) {
		return nil
	}
	g.ui.note("dockchain: this endorses the image and raises its standing, whatever the comment says; " +
		"to take it back: dockchain revoke DIGEST")
	if !isTerminal(os.Stdin) {
		return nil
	}
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil //nolint:nilerr // there is nobody to ask
	}
	defer tty.Close()
	if !promptYesNo(tty, "Endorse it?") {
		return errors.New("nothing was signed")
	}
	return nil
}
