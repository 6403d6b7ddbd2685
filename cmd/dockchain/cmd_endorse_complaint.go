package main

import (
	"errors"
	"os"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// complaintRegexp is a comment as people write it about what disappointed them. It is only for a question.
var complaintRegexp = lazyregexp.New(`(?i)\b(doe?s ?n[o'’]?t|don['’]t|not (start|work|run|safe|trust)\w*|can ?no?['’]?t|won['’]t|broken|crash\w*|fail(s|ed|ing)?|bug(s|gy)?|malware|virus|vulnerab\w+|insecure|unsafe|useless|terrible)\b`)

// confirmEndorsement asks whoever endorses an image with a comment that reads like a complaint: the signature
// vouches for the image whatever the comment says. Scripts are told, and go on.
func (g *global) confirmEndorsement(comment string) error {
	if !complaintRegexp().MatchString(comment) {
		return nil
	}
	g.ui.note("dockchain: this endorses the image and raises its standing, whatever the comment says; to take it back: dockchain revoke DIGEST")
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
