package robustness

import (
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// checkForecast takes a forecast, stops the registry, and pulls every image on every member. The forecast must call
// exactly those names failing for which a member gets nothing, or another image than the others.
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
	failing := map[string]string{}
	for _, img := range f.AtRisk {
		if img.Fails {
			failing[img.Name] = img.Reason
		}
	}
	r.w.Registry.Fail(http.StatusServiceUnavailable)
	for _, name := range names {
		pulls := r.site.Pull(name)
		isOdd := func(p *world.Pull) bool { return p.Err != nil || p.Digest != pulls[0].Digest }
		reason, isForecast := failing[name]
		hasFailed := slices.ContainsFunc(pulls, isOdd)
		r.check(hasFailed == isForecast, violation{rule: forecastHolds}, "the forecast says %q, but: %s", reason, pulls)
	}
}
