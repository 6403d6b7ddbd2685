package errdefs

import "errors"

// The errors of package stick. The Go API has no names for them; clients see their codes.
var (
	// ErrStickFull means that an export does not fit on its drive.
	ErrStickFull = errors.New("the stick is full")
	// ErrStickDamaged means that a file of a stick or layout is missing, or does not match its digest.
	ErrStickDamaged = errors.New("the stick is incomplete")
	// ErrOtherNetworksStick means that the logs of a stick belong to another network.
	ErrOtherNetworksStick = errors.New("the stick belongs to another network")
)
