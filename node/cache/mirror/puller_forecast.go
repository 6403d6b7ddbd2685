package mirror

import (
	"slices"

	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// forecast sets disk space aside for containerd if q is containerd's request for a layer. That request shows that
// containerd has unpacked neither this layer nor those above it in the image, so it will need space for them. A request
// for a manifest would not show that, because containerd also sends it for images that it has.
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
		for _, m := range append(p.deps.Pulled.ListedBy(root), root) {
			if b := listing.BlobOf(m); !b.IsManifest || b.IsAttestation {
				continue
			}
			listed := p.deps.Pulled.ListedBy(m)
			layers := listed[:max(len(listed)-1, 0)]
			if i := slices.IndexFunc(layers, func(d image.Descriptor) bool { return d.Digest == q.desc.Digest }); i >= 0 {
				p.deps.Layers.Forecast.Add(pulled, m.Digest, layers[i:])
				return
			}
		}
	}
}
