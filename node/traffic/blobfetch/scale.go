package blobfetch

// ScaledDown returns the policy with all sizes and rates divided by n. In a simulation, it treats a small blob on a
// slow link like one that is n times as large, on a link that is n times as fast.
func (p *Policy) ScaledDown(n int64) Policy {
	s := *p
	for _, size := range []*int64{
		&s.SampleSize, &s.MinSplit, &s.MinClaim, &s.InFlight, &s.MinRatedSize, &s.KeepAliveSize, &s.MaxConfirm,
		&s.ShortRead, &s.Holders.TrialSize, &s.Relays.TrialSize, &s.Swarms.TrialSize,
	} {
		*size /= n
	}
	for _, rate := range []*float64{&s.MinConnectionRate, &s.Holders.Rate, &s.Relays.Rate, &s.Swarms.Rate} {
		*rate /= float64(n)
	}
	return s
}
