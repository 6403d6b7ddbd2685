package robustness

import (
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// checkForecast takes a forecast, stops the registry, and pulls every image on every member.
func (r *run) checkForecast() {
	for _, m := range r.site { // the pulls must not evict each other's images
		world.Quota(100 * quota)(&m.Config)
		m.Restart()
	}
	r.site.AwaitMembers()
	var names []string
	for _, t := range r.tags {
		names = append(names, t.name, t.newest.ByDigest())
	}
	f, err := pick(r, r.site...).API().Forecast(r.t.Context(), api.ForecastRequest{Images: names})
	r.must(err)
	r.check(slices.Contains(f.Safe, r.tags[0].name), violation{rule: forecastHolds}, "the last rollout is at risk: %+v", f)
	for _, img := range f.AtRisk {
		if !img.Fails {
			f.Safe = append(f.Safe, img.Name)
		}
	}
	r.w.Registry.Fail(http.StatusServiceUnavailable)
	for _, name := range names {
		for _, p := range r.site.Pull(name) {
			if slices.Contains(f.Safe, name) {
				r.check(p.Err == nil, violation{rule: forecastHolds}, "%s", p)
			}
		}
	}
}
