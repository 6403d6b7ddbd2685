package authorlog

import (
	"log/slog"
)

// Reader reads what the ledger has.
type Reader struct {
	*Room

	log *slog.Logger
}

// NewReader needs nothing but what it reads.
func NewReader(r *Room, log *slog.Logger) *Reader {
	return &Reader{Room: r, log: log}
}
