package keeper

// ShortLog is the number of entries up to which a job downloads its author's log.
const ShortLog = 2000

// PublishOnly describes the node of a job that only publishes. Nothing else reads its author's log, so proofs from the
// keeper can replace that.
type PublishOnly struct {
	MaxLog uint64 // ShortLog, except in tests
}
