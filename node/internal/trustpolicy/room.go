package trustpolicy

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/mirror"
)

// Room is everything in this package: its parts reach each other through it.
type Room struct {
	*mirror.Room
	Approver *Approver
	Verifier *Verifier
	Rater    *Rater
}

// Open reads the file of people and rules; "": there is none. A nil reader: images that are not
// here cannot be verified.
func Open(m *mirror.Room, trustFile string, reader Reader, log *slog.Logger) *Room {
	r := &Room{Room: m}
	r.Approver = NewApprover(r, m.Puller, m.SignatureFinder, trustFile, log)
	r.Verifier = NewVerifier(r, reader, log)
	r.Rater = NewRater(r, log)
	return r
}
