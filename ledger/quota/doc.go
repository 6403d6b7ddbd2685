// Package quota implements the rate limits and storage quotas that protect a node from floods of log
// entries. It only makes decisions, which the caller enforces. It does no I/O, takes its clock from [Config], and
// imports no other package of this module, so that package ledger may import it.
//
// # What is limited
//
//	peer rate       entries and bytes sent         [Quota.Hear], before verification
//	author rate     entries and bytes published    [Quota.Publish], after verifying the signature
//	new authors     new logs, across all peers     [Quota.Publish], for an unknown author
//	peer new logs   unknown logs downloaded        [Quota.Begin], before the request
//	peer evidence   invalid fault evidence         [Quota.Accuse], before verification
//	author storage  entries and bytes stored       [Quota.Publish] and [Quota.Keep]
//	total storage   authors and bytes stored       [Stock.Admit]
//
// The order matters. An author is charged only for signed entries; otherwise anyone could silence the author by
// sending garbage in their name. Keep has no rate limit, because it is used to catch up on months of entries.
// [Quota.Proven] refunds valid fork evidence, so that quotas do not suppress it.
//
// # Rates
//
// A token bucket with rate r and burst b is stored as the time at which it is full again (the generic cell rate
// algorithm of ITU-T I.371, annex A). A cost c advances that time by c/r, and is refused if the result is more than
// b/r in the future.
//
// Up to [Config.MaxSubjects] peers, and as many authors, are tracked. Beyond that, a newcomer replaces the subject
// with the fullest bucket and inherits that bucket. Changing identity therefore creates no tokens: all identities
// together get at most MaxSubjects buckets, and exhausted subjects are the last to be forgotten.
//
// # Storage
//
// An author's quota, in both entries and bytes, is
//
//	min(Max, Base * 2^min(bits - WorkBits, 30) + PerVouch * min(vouches, MaxVouches))
//
// where bits is the proof of work in the author's inception, and vouches is the number of trusted authors who vouch
// for the author. Each extra bit doubles both the work and the quota. An author with less than WorkBits needs a vouch.
// [Author.Exempt] authors, the node's own and those it follows, have no limits.
//
// The caller must count only vouches by authors that it trusts, because creating authors who vouch for each other
// costs only their proof of work.
//
// # Total storage
//
// [Config.Total] limits the number and size of all other authors' logs. At the limit, logs are evicted by fewest
// vouches, then least work, then longest disuse. A log is evicted only for one with more vouches or work, or for an
// equal one after it was unused for [Config.Unused]. Mass-created authors therefore cannot evict anyone who did as
// much work.
//
// A log is never evicted if the user named its author or fetched one of its images. A local request protects a log for
// [Config.Unused]; requests by peers do not. Frozen logs are kept with their evidence while they fill at most half of
// the author limit.
package quota
