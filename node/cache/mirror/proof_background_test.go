package mirror

import (
	"context"
	"errors"
	"testing"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/registrytest"
)

func TestMirroredManifestIsProvenForServedMachines(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ isOpened, serves, isPublic bool }{
		"pinned":         {true, true, true},
		"pinned private": {true, true, false},
		"stored":         {false, true, true},
		"stored private": {false, true, false},
		"serves nobody":  {false, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, p := t.Context(), newFixture(t).Puller
			registry, mirror, client := registrytest.New(t), registrytest.New(t), upstream.New(upstream.Config{})
			defer client.Close()
			p.goOnline(client)
			p.deps.ServesOthers = c.serves
			root := mirror.Put("", mirror.Manifest("", nil))
			if c.isPublic {
				registry.Put("", registry.Manifest("", nil))
			}
			ref := upstream.Ref{Host: mirror.Host, Repo: "org/app", Digest: root.Digest}
			_, data, err := client.Manifest(ctx, ref)
			ref.Host = registry.Host
			origin := access.Origin{Source: access.FromRedirect, Scope: access.Intranet, Repository: ref.Repository()}
			doc := fetchedDocument{Descriptor: root, data: data, origin: origin}
			if err := errors.Join(err, p.storeDocument(ctx, doc), p.deps.Pulled.Add(ref.Name(), root)); err != nil {
				t.Fatal(err)
			}

			if c.isOpened {
				if err := p.Obtain(ctx, local, ref.Name(), root, nil); err != nil {
					t.Fatal(err)
				}
				awaitBackgroundProof(t, p, ref)
			} else {
				p.proveHearsay(ctx, p.audience(true))
			}
			if got := p.MayRead(ctx, access.As(access.Served), ref, root.Digest); got != (c.serves && c.isPublic) {
				t.Errorf("a served machine may read it: %v", got)
			}
		})
	}
}

func awaitBackgroundProof(t *testing.T, p *Puller, ref upstream.Ref) {
	t.Helper()
	task, leave, err := p.startProof(ref.String(), func(context.Context) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	defer leave()
	<-task.Done
}
