// Package people parses, edits and evaluates trust.toml, which lists the people whom the user trusts and the
// signatures that images need. The file is in the data directory. It is self-contained, so it can be copied to other
// machines.
//
//	[[person]]
//	name = "alice"
//	keys = ["bafkrei…", """
//	-----BEGIN PGP PUBLIC KEY BLOCK-----
//	…
//	"""]
//
//	[[rule]]
//	images = "quay.io/org/*"
//	signatures = 2
//	of = ["alice", "bob", "carol"]
//
// A key is an author id, or a complete OpenPGP or cosign public key. A rule covers one repository or, if it ends in
// /*, all repositories below a prefix. The longest match wins. Without "of", anyone in the file may sign. Each person
// counts once.
package people

import "errors"

// Errors from reading or changing a trust file.
var (
	// ErrBadFile means that the trust file is invalid. The message gives the location.
	ErrBadFile = errors.New("cannot read the people and rules")
	// ErrBadKey means that a key is malformed, or is a private key.
	ErrBadKey = errors.New("this key cannot be used")
	// ErrTaken means that a key already belongs to another person.
	ErrTaken = errors.New("the key belongs to somebody else")
	// ErrUnfulfillable means that too few of a rule's signers have a valid key.
	ErrUnfulfillable = errors.New("the rule cannot be fulfilled")
	// ErrUnknown means that the trust file has no such person or rule.
	ErrUnknown = errors.New("not in the file")
	// ErrBadName means that a person's name, an image pattern or a role is invalid.
	ErrBadName = errors.New("this name cannot be used")
)

// MaxFile is the maximum size of a trust file, in bytes.
const MaxFile = 16 << 20
