package errdefs

import "strings"

// MaxSummary limits the bytes of an error message that is saved or sent to a peer.
const MaxSummary = 1000

// Summarize returns the message of err, truncated to MaxSummary, and its API code.
func Summarize(err error) (message, code string) {
	code = "internal"
	if p, ok := Lookup(err); ok && p.Code != "" {
		code = p.Code
	}
	message = err.Error()
	return strings.ToValidUTF8(message[:min(len(message), MaxSummary)], ""), code
}
