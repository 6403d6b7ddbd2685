package exchange

import "github.com/dockchains/dockchain/node/query/views"

// Types for the node's status, repository statistics and registry notifications.
type (
	JournalEndpoint    = views.JournalEndpoint
	KeptEventsRequest  = views.KeptEventsRequest
	KeptEvent          = views.KeptEvent
	KeptEventsPage     = views.KeptEventsPage
	RegistryEvent      = views.RegistryEvent
	StatsRequest       = views.StatsRequest
	StatsPage          = views.StatsPage
	RepositoryStats    = views.RepositoryStats
	RepositoryDetail   = views.RepositoryDetail
	StatsDay           = views.StatsDay
	StatsTag           = views.StatsTag
	StatsActor         = views.StatsActor
	Repository         = views.Repository
	RepositoryTag      = views.RepositoryTag
	RepositorySettings = views.RepositorySettings
	JournalCopiedTo    = views.JournalCopiedTo
	JournalCopy        = views.JournalCopy
	Status             = views.Status
	Addresses          = views.Addresses
)

// Kinds of stored registry notifications, the actions that notifications report, and sort orders for repository
// statistics.
const (
	OddEvents    = views.OddEvents
	DeadEvents   = views.DeadEvents
	ActionPush   = views.ActionPush
	ActionPull   = views.ActionPull
	ActionMount  = views.ActionMount
	ActionDelete = views.ActionDelete
	SortPulls    = views.SortPulls
	SortPushes   = views.SortPushes
	SortStars    = views.SortStars
	SortName     = views.SortName
	SortLastPull = views.SortLastPull
	SortLastPush = views.SortLastPush
)
