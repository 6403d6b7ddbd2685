// Package claims checks the names that authors claim (ledger.NameClaim), and remembers what their hosts said. A name
// counts while both sides say it. Package nameproof says where the proofs are.
//
// Nobody is contacted because somebody looks at an image: a name is checked at a random moment within an hour after
// its claim arrived, and then weekly. Only [Names.Claim], [Names.Lookup] and [Names.WithDomainLookup] ask at once.
//
// [Resolver] holds the state and runs the checks. The catalog depends on it. [Names] adds the operations that in turn
// depend on the catalog, because they fetch logs or append to one.
//
// The records are in the bucket store.Storage:
//
//	claims/AUTHOR-ID -> [{"name":"alice.example","entry":4},…]: a copy of what the log says, for a quick start
//	claimed/NAME     -> record: what its host said, and whom the name has meant here
package claims
