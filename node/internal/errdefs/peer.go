package errdefs

import "errors"

// ErrMalformed is an answer or request of a peer that does not parse. It is told to peers,
// and to nobody at a terminal.
var ErrMalformed = errors.New("the peer sent garbage")
