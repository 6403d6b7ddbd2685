//go:build long

package scenarios

import (
	"bytes"
	"net/http"
	"os"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestContentStoreOwnCopyReturns(t *testing.T) {
	t.Parallel()
	pin := func(req api.PinRequest) func(*contentSite) {
		return func(s *contentSite) {
			req.Target = s.name
			_, err := s.nodes[0].Primary().Actions.Images.Pin(s.t.Context(), req, nil)
			s.must(err)
			s.wantCopies(1)
		}
	}
	awaitCopy := func(s *contentSite) { testnet.Await(s.t, "the node's copy", func() bool { return s.has(s.layer) }) }
	for name, act := range map[string]func(*contentSite){
		"pin":     pin(api.PinRequest{}),
		"follow":  pin(api.PinRequest{Follow: true, NoFetch: true}),
		"publish": func(s *contentSite) { s.nodes[0].PublishLayout("app:1", s.image) },
		"push": func(s *contentSite) {
			url := "http://" + s.nodes[0].Addresses().Registry + "/v2/mine/blobs/uploads/?digest=" + s.layer.String()
			res, err := http.Post(url, "application/octet-stream", bytes.NewReader(s.origin.Read(s.image, s.layer)))
			s.must(err)
			s.must(res.Body.Close())
		},
		"share": func(s *contentSite) {
			_, err := s.nodes[0].Primary().Sharer.Share(s.t.Context(), api.ShareRequest{Name: s.name}, nil)
			s.must(err)
			s.wantCopies(1)
		},
		"discard": func(s *contentSite) {
			s.must(os.Remove(s.path(s.layer)))
			awaitCopy(s)
			s.wantCopies(1)
		},
		"damage": func(s *contentSite) {
			s.must(os.WriteFile(s.path(s.layer), make([]byte, s.image.Blobs[s.layer]), 0o644))
			c := mirrorClient{s.nodes[0], s.origin, ""}
			_, _, _ = c.do(http.MethodGet, c.url("blobs/"+s.layer.String())) // starts a check
			awaitCopy(s)
			s.pull(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				s := newContentSite(t, 1, 0)
				s.pullAndDrop(s.image)
				if act(s); !s.has(s.layer) {
					t.Fatal("the node has no copy")
				}
				s.pullAndDrop(testnet.Image{Seed: 651, Layers: []int64{1 << 20}}.Lay(t))
				if !s.has(s.layer) {
					t.Error("the node has dropped its copy again")
				}
			})
		})
	}
}
