// Package keyadvice says what to do when a node cannot sign. Every view and error takes that advice from [For].
//
// The advice depends on where the node's key came from. A node with the author's own files can change the keys, or take
// them over from its clone. A node with a key for CI can do neither. It must never get the directory author/, because
// a compromised job or gateway would then expose next.key, which gives full control of the identity.
package keyadvice

// Advice has the next step for each problem. The texts continue a sentence.
type Advice struct {
	Replaced      string // another node has changed the keys
	ReplacedCause string // how that came about
	OldKey        string // the keeper refuses a key that was replaced
	BadSignature  string // an entry was signed with no current key
	Frozen        string // two histories were signed, and a recovery ends that
	Diverged      string // other nodes have another history
	Behind        string // other nodes have more entries
	Unanswered    string // a keeper may have an entry that the node lacks
	Copied        string // another node signs with the same key
	Backup        string // a node with a backup of the keys does not sign yet
	NewAuthor     string // the author can never sign again
	Invitation    string // the node's invitation has ended, or will soon
	ReaderKey     string // the key that decrypts documents is not in its file
	Database      string // the database cannot be opened
}

// For returns the advice for a node that signs with a key for CI, or else with the files in author/.
func For(usesCIKey bool) Advice {
	if usesCIKey {
		return forCIKey()
	}
	return forOwnKeys()
}

func forOwnKeys() Advice {
	const newAuthor = "to start with a new author, choose another directory with --home DIR"
	return Advice{
		Replaced: "publish there; if this machine should replace it, " +
			"stop both nodes and copy the author/ directory from there",
		ReplacedCause: "the keys were changed on another machine, which has a copy of this data directory",
		OldKey:        "on the machine that changed the keys, run dockchain author ci-key again, or copy its folder author/",
		BadSignature: "it was not signed with a current key of the author; " +
			"restore the newest copy of the author/ directory, or sign the proposal with a key that it names",
		Frozen: "run dockchain author recover on the one machine that should continue; " +
			"others with these keys need nothing, they follow by themselves. Do not run it on a second machine",
		Diverged: "your key signed two histories: use the newest copy of the data directory, " +
			"or replace the keys with dockchain author recover --without-missing",
		Behind: "this copy is older than the log: connect to a node that has the missing entries, " +
			"and they are fetched automatically; " +
			"if nobody has them, continue with dockchain author recover --without-missing",
		Unanswered: "run the command with that keeper; if it stays away, first run dockchain author rotate --keeper none",
		Copied: "run dockchain author rotate on the machine that should continue, and the other can no longer sign; " +
			"or stop the other one. To publish from two machines, name the same keeper on each " +
			"(dockchain publish --help), or give each its own data directory (dockchain author key --help)",
		Backup: "if it should replace this node, stop this one; " +
			"if not, run dockchain author rotate here, and it can never sign",
		NewAuthor:  newAuthor,
		Invitation: "ask for a new invitation, and run dockchain network join",
		ReaderKey:  "restore that file from a backup, or run dockchain author reader-key --replace",
		Database: "restore a backup of the data directory; if your keys never changed, author/ is enough: " +
			"the node gets the rest of your log from others before it signs. Without a backup, " + newAuthor,
	}
}

func forCIKey() Advice {
	const (
		// A restart keeps the node's environment, so it would miss a new value of the variable.
		use = "put its output into DOCKCHAIN_CI_KEY, or into the file that this variable names. " +
			"If the node is running, stop it and start it again"
		renew      = "get a new key for CI: run dockchain author ci-key on the author's machine, and " + use
		afterwards = " on the author's machine. Then run dockchain author ci-key there, and " + use
	)
	return Advice{
		Replaced:      renew,
		ReplacedCause: "the author has changed the keys, which ends every key for CI",
		OldKey:        renew,
		BadSignature:  "sign a proposal with a key that it names. If this node lacks a current key, " + renew,
		Frozen:        "run dockchain author recover" + afterwards,
		Diverged:      "your key signed two histories: run dockchain author recover --without-missing" + afterwards,
		Behind: "start a node that has the missing entries, such as the author's, and let it reach the keeper. " +
			"If nobody has them, run dockchain author recover --without-missing" + afterwards,
		Unanswered: "run the command with that keeper",
		Copied: "a key for CI can sign beside another node only through its keeper, so run this on the author's machine. " +
			"If the other node is a clone of this one, give it an empty data directory",
		Backup:     "stop it, or give it an empty data directory",
		NewAuthor:  "to continue as a new author, start a node with that author's key for CI and an empty data directory",
		Invitation: "the key for CI holds the invitation. Once the author is a member with a valid one, " + renew,
		ReaderKey:  "a key for CI cannot decrypt, so run this on the author's machine",
		Database:   "a node with a key for CI needs no backup: start it with an empty data directory",
	}
}

// Texts that do not depend on the origin of the key.
const (
	// CIKeysEnd is printed after a key rotation, followed by the command that creates a key for CI.
	CIKeysEnd = "earlier keys for CI can no longer sign: give each job and gateway a new one from "
	// MissingCIKey is the advice for a node that has used a key for CI, and runs without one.
	MissingCIKey = "stop the node, and start it with its key for CI in DOCKCHAIN_CI_KEY"
)
