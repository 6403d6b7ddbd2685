// Package claims verifies that authors control the domains, GitHub accounts and registry namespaces they claim
// (ledger.NameClaim), and caches the results. A name is valid while the author's log claims it and a proof on its host
// names the author. Package nameproof defines where the proofs are.
//
// Viewing an image never contacts a host: a name is checked at a random time within an hour after its claim arrives,
// and then weekly. Only [Names.Claim], [Names.Lookup], [Names.Forget] and [Names.WithDomainLookup] check immediately.
//
// So these ask at once: trust add, alias add and alias rm; a fetch, pin or pull by a domain that has no registry; and
// verify, or a pull that lacks a signature, in a claimed namespace. Other checks run one in 5 seconds
// (dockchain_names_checked_total). Each takes one request, plus one for /v2/ of a domain that names somebody. A failed
// check is retried after an hour, with backoff. Backups keep the results.
//
// A proof file must arrive within 5 seconds, or 15 at a first contact, over TLS, and have at most 16 KiB. DNS records do not count, because they
// can be forged on the way. If both files of a GitHub account exist, they must agree, because GitHub keeps serving the
// repository of a former holder of the name.
//
// [Resolver] holds the state and runs the checks. The catalog depends on it. [Names] adds the operations that in turn
// depend on the catalog, because they fetch logs or append to one.
//
// The records are in the bucket store.Storage:
//
//	claims/AUTHOR-ID -> [{"name":"alice.example","entry":4},…]: the log's claims, cached for a quick start
//	claimed/NAME     -> record: the host's last response and the name's pinned owner
package claims
