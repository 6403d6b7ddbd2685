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
