package routedoc

import (
	"github.com/dockchains/dockchain/node/api"
)

func authorRouteDocs() []Route {
	return []Route{
		{Pattern: "GET /api/v1/aliases", Does: "Lists your names for authors.", Answer: api.AliasesResponseBody{}},
		{Pattern: "PUT /api/v1/aliases/{name}", Does: "Gives an author a short name.", Body: api.AliasRequestBody{}},
		{Pattern: "DELETE /api/v1/aliases/{name}", Does: "Removes an author's short name."},
		{
			Pattern: "GET /api/v1/author",
			Does:    "Returns an author's keys and the state of the log.",
			Query:   "author=AUTHOR",
			Answer:  api.AuthorStatus{},
		},
		{
			Pattern: "GET /api/v1/author/claims",
			Does:    "Lists the names that the node's author claims. With check, it first checks that claim's proof.",
			Query:   "check=NAME",
			Answer:  api.ClaimsResponseBody{},
		},
		{
			Pattern: "POST /api/v1/author/claims",
			Does: "Claims a name in the author's log, unless it is already claimed, and checks the proof at " +
				"the name's host.",
			Body:   api.ClaimRequest{},
			Answer: api.Claimed{},
		},
		{
			Pattern: "DELETE /api/v1/author/claims/{name...}",
			Does:    "Withdraws the claim to a name.",
			Query:   "propose=true&keeper=ADDRESS",
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/author/rotate",
			Does:    "Replaces the keys of the node's author with new ones.",
			Body:    api.EmptyRequestBody{},
			Answer:  api.AuthorStatus{},
		},
		{
			Pattern: "POST /api/v1/author/recover",
			Does:    "Replaces the keys after a theft or a fork, and revokes entries.",
			Body:    api.RecoverRequest{},
			Answer:  api.Recovered{},
		},
		{
			Pattern: "POST /api/v1/author/sync",
			Does:    "Exchanges the entries of your log with your keeper. Without one, it asks whether a peer has them.",
			Body:    api.SyncRequest{},
			Answer:  api.Synced{},
		},
		{
			Pattern: "POST /api/v1/author/restored",
			Does: "Confirms that no other node has the author's log, so that a restored node can sign without " +
				"checking for newer entries.",
			Body:   api.EmptyRequestBody{},
			Answer: api.AuthorStatus{},
		},
		{
			Pattern: "POST /api/v1/author/retire",
			Does:    "Ends the log of the node's author permanently.",
			Body:    api.EmptyRequestBody{},
			Answer:  api.AuthorStatus{},
		},
		{
			Pattern: "POST /api/v1/author/propose",
			Does:    "Proposes a change of keys, for others to sign.",
			Body:    api.KeyChange{},
			Answer:  api.Said{},
		},
	}
}

func trustRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/trust",
			Does:    "Returns the people you trust, and the signatures that images need.",
			Answer:  api.TrustStatus{},
		},
		{
			Pattern: "GET /api/v1/standing",
			Does: "Lists the people whose judgement of images counts for you. With `author`, it also returns " +
				"the standing of that author's images, or of those in HOST/REPO.",
			Query:  "author=AUTHOR",
			Answer: api.Standings{},
		},
		{
			Pattern: "GET /api/v1/trust/file",
			Does:    "Returns the trust file with all people and rules, to copy to another machine.",
			Plain:   "TOML",
		},
		{
			Pattern: "POST /api/v1/trust/people",
			Does:    "Adds keys to a person.",
			Body:    api.TrustRequest{},
			Answer:  api.TrustStatus{},
		},
		{
			Pattern: "DELETE /api/v1/trust/people/{name}",
			Does:    "Removes a person, or only some of their keys.",
			Query:   "key=ID",
			Answer:  api.TrustStatus{},
		},
		{
			Pattern: "POST /api/v1/trust/rules",
			Does:    "Requires signatures for images.",
			Body:    api.TrustRule{},
			Answer:  api.TrustStatus{},
		},
		{
			Pattern: "DELETE /api/v1/trust/rules",
			Does:    "Removes the rule for an image pattern.",
			Query:   "images=IMAGES as=ROLE",
			Answer:  api.TrustStatus{},
		},
	}
}

func statementRouteDocs() []Route {
	return []Route{
		{
			Pattern: "POST /api/v1/revoke",
			Does:    "Revokes a release or a key.",
			Body:    api.RevokeRequest{},
			Answer:  api.Revoked{},
		},
		{
			Pattern: "POST /api/v1/endorse",
			Does:    "Vouches for an image in any registry.",
			Body:    api.EndorseRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/attest",
			Does:    "Attaches a signed statement to an image, as an in-toto predicate.",
			Body:    api.AttestRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/author/reader-key",
			Does:    "Generates and announces the key with which the node's author reads sealed documents.",
			Body:    api.ReaderKeyRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/seal",
			Does:    "Attaches a statement to an image, encrypted for chosen readers.",
			Body:    api.SealRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/open",
			Does:    "Decrypts a sealed document, or returns the keys for some days of a sealed journal.",
			Body:    api.OpenRequest{},
			Answer:  api.Opened{},
		},
		{
			Pattern: "POST /api/v1/disclose",
			Does:    "Lets more people read a sealed document, or days of a journal. This cannot be undone.",
			Body:    api.DiscloseRequest{},
			Answer:  api.Disclosed{},
		},
		{
			Pattern: "POST /api/v1/vouch",
			Does:    "Vouches for another author until a given time.",
			Body:    api.VouchRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/judgement",
			Does:    "Trusts another author's judgement of images until a given time.",
			Body:    api.JudgementRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/transfer",
			Does:    "Gives a repository to another author.",
			Body:    api.TransferRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/accept",
			Does:    "Accepts a repository that its author transfers.",
			Body:    api.AcceptRequest{},
			Answer:  api.Said{},
		},
		{
			Pattern: "POST /api/v1/ledger/append",
			Does:    "Adds a proposal to the log, once enough people have signed it.",
			Query:   "keeper=ADDRESS",
			Body:    api.AppendRequestBody{},
			Answer:  api.Said{},
		},
	}
}

func ledgerRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/ledger/log",
			Does:    "Lists entries of an author's log: by default, the last ones.",
			Query:   "author=AUTHOR from=INDEX limit=25",
			Answer:  api.Log{},
		},
		{
			Pattern: "GET /api/v1/ledger/entry",
			Does:    "Returns one complete entry.",
			Query:   "author=AUTHOR index=INDEX",
			Answer:  api.LogEntry{},
		},
		{
			Pattern: "GET /api/v1/ledger/prove",
			Does: "Returns a proof of a release that can be checked without a node. With `signatures=true`, it " +
				"also proves who signed the image. The format `tlog` is a C2SP tlog-proof, and `sigstore` is " +
				"one bundle per line.",
			Query:  "ref=TARGET format=dockchain signatures=true",
			Answer: api.LedgerProof{},
		},
		{
			Pattern: "POST /api/v1/ledger/attach",
			Does:    "Proves who signed an image of yours, and attaches the proof to the image in the registry.",
			Query:   "keeper=ADDRESS",
			Body:    api.AttachRequestBody{},
			Answer:  api.AttachedProof{},
		},
		{
			Pattern: "POST /api/v1/ledger/export",
			Does:    "Writes a log as files for any web server, into a directory of the node's machine.",
			Body:    api.ExportRequestBody{},
			Answer:  api.ExportedLog{},
			Stream:  true,
		},
		{
			Pattern: "GET /api/v1/witness",
			Does:    "Describes this node as a witness: its key, and the logs that it cosigned.",
			Query:   "after=ORIGIN limit=100",
			Answer:  api.WitnessStatus{},
		},
		{
			Pattern: "GET /api/v1/witness/sighting",
			Does:    "Shows what the node's witnesses have seen of a release, or of an author's log.",
			Query:   "target=TARGET",
			Answer:  api.Sighted{},
		},
		{
			Pattern: "POST /api/v1/witness/policy",
			Does:    "Explains a witness policy and, on request, asks its witnesses.",
			Body:    api.PolicyRequest{},
			Answer:  api.PolicyStatus{},
		},
	}
}
