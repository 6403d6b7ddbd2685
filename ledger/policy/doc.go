// Package policy decides whether enough witnesses have cosigned a checkpoint. It implements C2SP
// tlog-policy (https://c2sp.org/tlog-policy), which defines nested k-of-n groups of named keys:
//
//	log example.com/log+67cde1a3+ATr0…
//
//	# two of us, and one from outside
//	witness alice w.alice.example+f2f3a4b5+BJc1… https://w.alice.example/
//	witness bob   w.bob.example+00112233+BAy4…
//	witness carol w.carol.example+deadbeef+BFf0…
//	witness eve   w.eve.example+c0ffee00+BEw2…
//	group ours 2 alice bob carol
//	group both all ours eve
//	quorum both
//
// Lines end in a newline, and items are separated by spaces and tabs. # starts a comment only at
// the beginning of a line. Names are compared as bytes, and must be defined before use. "quorum
// none" requires no witness. A name belongs to at most one group, and a public key appears at most
// once among the logs and once among the witnesses, so no key counts twice. A threshold is a
// decimal number, "any" (1) or "all".
//
// Log keys have type 0x01, 0x04 or 0x06 (post-quantum), and witness keys 0x04 or 0x06. A policy may
// mix types. A key of any other type is an error, because ignoring it would change the policy.
//
// # Time
//
// A checkpoint's time is the lower median of the cosignature times of the quorum's witnesses. If
// fewer than half of them lie, it is no later than an honest witness's time. A checkpoint more than
// MaxAhead ahead of the local clock is rejected; otherwise a clock that was set back would make
// everything look fresh.
package policy

import "errors"

// Errors returned for invalid policies, and for checkpoints that do not satisfy a policy.
var (
	ErrMalformed = errors.New("malformed witness policy")
	ErrNoQuorum  = errors.New("checkpoint has not been seen by enough witnesses")
	ErrNotLogged = errors.New("checkpoint is not signed by a log of the policy")
	ErrStale     = errors.New("checkpoint was seen too long ago")
	ErrFuture    = errors.New("checkpoint was seen in the future: a clock is wrong")
)
