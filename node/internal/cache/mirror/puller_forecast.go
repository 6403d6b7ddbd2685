package mirror

import (
	"slices"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// forecast sets disk space aside if q is containerd's request for a layer. containerd then lacks the snapshots of that
// layer and of all above it. A request for a manifest would say less: containerd also sends it for images that it has.
func (p *Puller) forecast(q blobRequest) {
	if q.pull == nil || !p.deps.Layers.IsEnabled() {
		return
	}
	agent, pulled := p.deps.Transfers.PullList.Identify(q.pull)
	if transfers.EngineOf(agent) != transfers.ContainerdEngine {
		return
	}
	for _, root := range p.deps.Pulled.ImagesWith(q.ref.Name(), q.desc.Digest) {
		if root.Digest != pulled {
			continue
		}
		for _, s := range p.storedPlatforms(append(p.listedBy(root), root)) {
			listed := p.listedBy(s.manifest)
			if i := slices.Index(s.layers, q.desc.Digest); i >= 0 && listed != nil {
				p.deps.Layers.Forecast.Add(pulled, s.manifest.Digest, listed[i:len(s.layers)])
				return
			}
		}
	}
}
