package errdefs

import "errors"

// ErrMalformed means that a peer's request or response is invalid. It is reported to peers, not to users.
var ErrMalformed = errors.New("the peer sent garbage")
