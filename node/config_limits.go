package node

import (
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// These aliases let callers fill in [Config.Quota] without importing package quota.
type (
	Quota      = quota.Config
	QuotaRate  = quota.Rate
	QuotaRoom  = quota.Room
	QuotaTotal = quota.Total
)

// Storage configures the node's disk usage and the retention of images. It is the type of [Config.Storage].
type Storage = retention.StorageConfig
