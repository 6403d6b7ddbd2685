package blobfetch

import "slices"

// A Range is the bytes [From, To) of a blob.
type Range struct{ From, To int64 }

// Len returns the number of bytes in r.
func (r Range) Len() int64 { return max(r.To-r.From, 0) }

// Contains reports whether offset off is in r.
func (r Range) Contains(off int64) bool { return r.From <= off && off < r.To }

func (r Range) intersect(other Range) Range {
	return Range{max(r.From, other.From), min(r.To, other.To)}
}

// head returns the first n bytes of r, or all of it.
func (r Range) head(n int64) Range { return Range{r.From, r.From + min(n, r.Len())} }

// A Set is a sorted list of ranges that do not touch. It is never changed in place, so goroutines may share it.
type Set []Range

// With returns the union of s and the given ranges.
func (s Set) With(ranges ...Range) Set {
	for _, r := range ranges {
		if r.Len() == 0 {
			continue
		}
		first := 0
		for first < len(s) && s[first].To < r.From {
			first++
		}
		end := first
		for ; end < len(s) && s[end].From <= r.To; end++ {
			r = Range{min(r.From, s[end].From), max(r.To, s[end].To)}
		}
		s = slices.Concat(s[:first], Set{r}, s[end:])
	}
	return s
}

// Missing returns the parts of the given ranges that are not in s. The ranges must form a Set.
func (s Set) Missing(ranges ...Range) (missing Set) {
	for _, r := range ranges {
		for _, have := range s {
			if before := (Range{r.From, min(r.To, have.From)}); before.Len() > 0 {
				missing = append(missing, before)
			}
			r.From = max(r.From, have.To)
		}
		if r.Len() > 0 {
			missing = append(missing, r)
		}
	}
	return missing
}

// within returns the parts of the given ranges that are in s. The ranges must form a Set.
func (s Set) within(ranges ...Range) Set { return s.Missing(ranges...).Missing(ranges...) }

// End returns the first offset from off on that is not in s.
func (s Set) End(off int64) int64 {
	for _, r := range s {
		if r.Contains(off) {
			return r.To
		}
	}
	return off
}

// Len returns the number of bytes in s.
func (s Set) Len() (n int64) {
	for _, r := range s {
		n += r.Len()
	}
	return n
}

// first returns the first range of s, or an empty one.
func (s Set) first() Range {
	if len(s) == 0 {
		return Range{}
	}
	return s[0]
}
