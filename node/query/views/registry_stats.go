package views

// Ways to sort [api.RepositoryStats].
const (
	SortPulls    = "pulls"
	SortPushes   = "pushes"
	SortStars    = "stars"
	SortName     = "name"
	SortLastPull = "last_pull"
	SortLastPush = "last_push"
)
