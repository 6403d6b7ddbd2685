package transfers

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// failureWindow is how long a failed pull counts, unless a later one succeeds.
const failureWindow = 15 * time.Minute

// A Failure counts the recent pulls from one registry that the same fault has ended.
type Failure struct {
	Registry, Kind, Host string
	Pulls                int
}

// Failures returns the faults that have lately ended clients' pulls, the newest first. A pull no longer counts once
// its name has been pulled, or its registry has delivered another image.
func (p *PullList) Failures() (all []Failure) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, names, registries := p.now(), map[string]bool{}, map[string]bool{}
	for _, o := range slices.Backward(p.list) {
		if o.restored || o.Client == SelfClient || now.Sub(o.last).Abs() >= failureWindow {
			continue
		}
		f := Failure{Registry: o.registry, Kind: o.Cause.Kind, Host: o.Cause.Host}
		if o.State == api.PullDone && o.wantsContent {
			names[o.Name], registries[f.Registry] = true, registries[f.Registry] || o.FromUpstream > 0
		}
		if o.State != api.PullFailed || !o.Cause.IsFault() || names[o.Name] || registries[f.Registry] {
			continue
		}
		i := slices.IndexFunc(all, func(g Failure) bool {
			return g.Registry == f.Registry && g.Kind == f.Kind && g.Host == f.Host
		})
		if i < 0 {
			i, all = len(all), append(all, f)
		}
		all[i].Pulls++
	}
	return slices.DeleteFunc(all, p.isMistyped)
}

// isMistyped reports whether f is about a registry that does not exist, and never did. The caller holds mu.
func (p *PullList) isMistyped(f Failure) bool {
	return f.Kind == CauseUnknownHost && f.Host == f.Registry && !slices.ContainsFunc(p.list, func(o *TrackedPull) bool {
		return o.Digest != "" && RegistryOf(o.Name) == f.Registry
	})
}
