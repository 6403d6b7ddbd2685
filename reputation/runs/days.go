package runs

// Days counts the UTC days on which an image ran. A day with any failure is one bad day, regardless of the number of
// failures or machines.
type Days struct {
	Clean int `json:"clean"`
	Bad   int `json:"bad"`
}

// Add returns the sum of d and other.
func (d Days) Add(other Days) Days { return Days{d.Clean + other.Clean, d.Bad + other.Bad} }
