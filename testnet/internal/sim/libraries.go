package sim

import (
	"net"
	"net/http"

	"github.com/blevesearch/bleve/v2"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/internal/sockets"
)

// moveLibrariesIn replaces what libraries made at the start of the process by values that belong to the bubble.
func moveLibrariesIn(host sockets.Stack) (stop func()) {
	hideMachine()
	transport := &http.Transport{DialContext: sockets.DialFunc(host, net.Dialer{})}
	http.DefaultTransport, remote.DefaultTransport = transport, transport
	bleve.Config.SetAnalysisQueueSize(1)
	return func() {
		transport.CloseIdleConnections()
		bleve.Config.Shutdown()
	}
}
