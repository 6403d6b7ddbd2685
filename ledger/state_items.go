package ledger

import (
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"
)

// Keys and key prefixes in an author's state.
const (
	itemKeys          = "keys"
	itemRetired       = "retired"
	itemTag           = "tag/"            // key prefix of a tag's current release; followed by repo:tag
	itemRepo          = "repo/"           // key prefix of a repository's ownership; followed by its name
	itemRevoked       = "revoked/"        // common key prefix of revoked digests, keys and tags
	itemRevokedDigest = "revoked/digest/" // key prefix; followed by the revoked digest
	itemRevokedKey    = "revoked/key/"    // key prefix; followed by the revoked key's fingerprint
	itemRevokedTag    = "revoked/tag/"    // key prefix; followed by the revoked repo:tag
)

// MaxItem is the maximum size in bytes of a key, and of a value, in an author's key-value state.
const MaxItem = 16 << 10

// maxRecovers is the maximum number of Recover entries that void part of a log. Each forces every node to replay the
// log.
const maxRecovers = 16

// maxKeyLog limits the bytes that all key changes in a log, with their proofs, may take, as estimated by KeySet.cost.
// The proof of an entry (a Proved) carries these key changes, and must fit into MaxProved bytes.
const maxKeyLog = 960 << 10

// cost returns an upper bound on the bytes that changing an author's keys to k adds to every entry proof (type
// Proved). Such proofs carry each change of keys with its inclusion proof.
func (k *KeySet) cost() int { return 3000 + 420*len(k.Keys) + 100*len(k.Next) }

// keyLog holds an author's current signing keys and the history of their changes. It is stored under "keys" in the
// author's key-value state.
type keyLog struct {
	KeyState
	events []uint64   // log indexes of the entries that set the keys, from the log's first entry on
	void   []interval // ranges of log entries that the author invalidated with a Recover entry
	spent  int        // upper bound on the bytes that all key changes add to an entry's proof
}

// interval is the range of entry indexes [from, to).
type interval struct{ from, to uint64 }

// after returns the key history k extended by s, the change of the author's keys at the given log index. It returns an
// error if that change is not allowed there.
func (k keyLog) after(index uint64, s keyEvent) (keyLog, error) {
	next := keyLog{
		KeyState: s.keySet().State(),
		events:   append(slices.Clip(k.events), index),
		void:     k.void,
		spent:    k.spent + s.keySet().cost(),
	}
	if next.spent > maxKeyLog {
		return k, fmt.Errorf("%w: key events of more than %d bytes", ErrTooLarge, maxKeyLog)
	}
	r, ok := s.(*Recover)
	if !ok {
		return next, nil
	}
	if last := k.events[len(k.events)-1]; r.VoidFrom <= last || r.VoidFrom > index {
		return k, fmt.Errorf("%w: entry %d revokes those from %d; the key event before it is %d", ErrBadEntry, index, r.VoidFrom, last)
	}
	if r.VoidFrom < index && len(k.void) == maxRecovers {
		return k, fmt.Errorf("%w: %d recoveries", ErrTooLarge, maxRecovers+1)
	}
	if r.VoidFrom < index {
		next.void = append(slices.Clip(k.void), interval{r.VoidFrom, index})
	}
	return next, nil
}

func (k *keyLog) isVoid(index uint64) bool {
	return slices.ContainsFunc(k.void, func(v interval) bool { return index >= v.from && index < v.to })
}

// canRevoke reports whether the author would still have enough keys to sign entries after revoking the key with this
// fingerprint.
func (k *keyLog) canRevoke(fingerprint string) bool {
	_, in := k.byFingerprint(fingerprint)
	return !in || len(k.Keys) > k.Threshold
}

// revoke removes a key from the current keys and reports whether it was among them.
func (k *keyLog) revoke(fingerprint string) bool {
	key, ok := k.byFingerprint(fingerprint)
	if ok {
		k.Keys = slices.DeleteFunc(slices.Clone(k.Keys), func(other PublicKey) bool { return other == key })
	}
	return ok
}

func (k keyLog) encode() []byte {
	set := KeySet{k.Keys, k.Threshold, k.Next, k.NextThreshold}
	b := set.appendFields(nil)
	b[0] = '{'
	b = append(b, `,"events":`...)
	b = appendList(b, k.events, appendUint)
	if len(k.void) > 0 {
		b = append(b, `,"void":`...)
		b = appendList(b, k.void, func(b []byte, v interval) []byte {
			return appendList(b, []uint64{v.from, v.to}, appendUint)
		})
	}
	return append(appendNumber(b, "spent", uint64(k.spent)), '}')
}

func appendUint(b []byte, n uint64) []byte { return fmt.Append(b, n) }

func decodeKeyLog(value []byte) (keyLog, error) {
	var k keyLog
	r := itemReader(value)
	var set KeySet
	set.readFields(r)
	k.KeyState = set.State()
	r.lit(`,"events":`)
	r.list(MaxItem, func(i int) {
		k.events = append(k.events, r.num(maxLogSize))
		if i > 0 && k.events[i] <= k.events[i-1] {
			r.fail("key events are not in their order")
		}
	})
	if r.opt(`,"void":`) {
		r.list(maxRecovers, func(int) {
			var v interval
			r.lit("[")
			v.from = r.num(maxLogSize)
			r.lit(",")
			v.to = r.num(maxLogSize)
			r.lit("]")
			k.void = append(k.void, v)
		})
	}
	r.lit(`,"spent":`)
	k.spent = int(r.num(maxKeyLog))
	if err := itemEnd(r, itemKeys); err != nil {
		return keyLog{}, err
	}
	return k, set.Check()
}

// itemReader returns a reader for the JSON object in value. It replaces the opening brace with a comma, so that the
// first member, like all others, follows a comma and needs no special case.
func itemReader(value []byte) *jsonReader {
	r := &jsonReader{all: slices.Clone(value)}
	if len(value) == 0 || value[0] != '{' {
		r.fail("want an object")
		return r
	}
	r.all[0] = ','
	return r
}

func itemEnd(r *jsonReader, what string) error {
	r.lit("}")
	if err := r.end(); err != nil {
		return fmt.Errorf("%w: state of %s: %w", ErrBadEntry, what, err)
	}
	return nil
}

func (t tagValue) encode() []byte {
	b := appendMember(nil, "digest", string(t.digest))
	b[0] = '{'
	return append(appendNumber(appendMember(b, "infohash", t.infohash), "index", t.index), '}')
}

func decodeTagValue(value []byte) (tagValue, error) {
	var t tagValue
	r := itemReader(value)
	r.lit(`,"digest":`)
	t.digest = digest.Digest(r.str(maxDigest))
	r.lit(`,"infohash":`)
	t.infohash = r.str(infohashLen)
	r.lit(`,"index":`)
	t.index = r.num(maxLogSize)
	if err := itemEnd(r, "a tag"); err != nil {
		return tagValue{}, err
	}
	return t, checkField(isDigest(t.digest) && isHex(t.infohash, infohashLen), "state of a tag: want a digest and an infohash")
}

// ownership records who owns a repository, in an author's key-value state.
type ownership struct {
	status   string // whether the author owns, has transferred or has accepted the repository
	other    AuthorID
	transfer uint64 // if accepted: index of the Transfer entry in the previous owner's log
	index    uint64
}

const (
	isOwned       = "owned"
	isTransferred = "transferred"
	isAccepted    = "accepted"
)

func (o ownership) encode() []byte {
	b := appendMember(nil, "is", o.status)
	b[0] = '{'
	switch o.status {
	case isTransferred:
		b = appendMember(b, "to", string(o.other))
	case isAccepted:
		b = appendNumber(appendMember(b, "from", string(o.other)), "transfer", o.transfer)
	}
	return append(appendNumber(b, "index", o.index), '}')
}

func decodeOwnership(value []byte) (ownership, error) {
	var o ownership
	r := itemReader(value)
	switch {
	case r.opt(`,"is":"owned"`):
		o.status = isOwned
	case r.opt(`,"is":"transferred","to":`):
		o.status, o.other = isTransferred, r.author()
	default:
		r.lit(`,"is":"accepted","from":`)
		o.status, o.other = isAccepted, r.author()
		r.lit(`,"transfer":`)
		o.transfer = r.num(maxLogSize)
	}
	r.lit(`,"index":`)
	o.index = r.num(maxLogSize)
	if err := itemEnd(r, "a repository"); err != nil {
		return ownership{}, err
	}
	return o, nil
}

// revocation records a revoked image digest, signing key or tag in an author's key-value state.
type revocation struct {
	index     uint64 // index of the Revoke entry
	lastValid uint64
}

// covers reports whether v revokes the log entry at index. isTag says that v revokes a tag, which does not affect
// releases made after the revocation.
func (v revocation) covers(index uint64, isTag bool) bool {
	return index > v.lastValid && (!isTag || index < v.index)
}

// add returns the effect of v, which may be zero, together with another revocation of the same thing.
func (v revocation) add(w revocation) revocation {
	if v.index == 0 {
		return w
	}
	return revocation{max(v.index, w.index), min(v.lastValid, w.lastValid)}
}

func (v revocation) encode() []byte {
	b := appendNumber(nil, "index", v.index)
	b[0] = '{'
	return append(appendNumber(b, "lastValid", v.lastValid), '}')
}

func decodeRevocation(value []byte) (revocation, error) {
	var v revocation
	r := itemReader(value)
	r.lit(`,"index":`)
	v.index = r.num(maxLogSize)
	r.lit(`,"lastValid":`)
	v.lastValid = r.num(maxLogSize)
	return v, itemEnd(r, "a revocation")
}

// retiredValue records, under the key "retired" in an author's state, the index of the entry that permanently closed
// the log.
type retiredValue struct{ index uint64 }

func (v retiredValue) encode() []byte {
	b := appendNumber(nil, "index", v.index)
	b[0] = '{'
	return append(b, '}')
}
