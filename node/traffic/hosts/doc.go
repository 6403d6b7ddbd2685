// Package hosts reaches the node that serves an author's domain to guests, and confines the authors who are known only
// through such a host.
//
// A host is asked as a peer, on the default port. If that fails, its HTTPS port has her log below /ledger/AUTHOR/, and
// her blobs as any registry has them. Nothing that it sends is trusted.
//
// Any registry can name an author in a header, and so turn a plain pull into the pull of a release. That must not make
// the node tell strangers what it pulls. Such an author is therefore confined, until the user chooses her. The rule is
// applied at one place, [Service.Filter]: a request or DHT key that mentions her, or an image that the node gets from
// her, goes only to her host and to neighbours. Others' requests about them are refused. Callers must themselves withhold what names only a blob, since other
// images may share it; see [Service.MayAsk] and seed.Seeder.MayGive.
package hosts
