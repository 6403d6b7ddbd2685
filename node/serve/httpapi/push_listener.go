package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// PushListener adds the route that opens the listener for pushes over TLS. open returns its certificate.
func (m *Mux) PushListener(open func() ([]byte, error)) {
	handleNoInput(m, api.RoutePushListener, func(context.Context) (api.PushListenerResponseBody, error) {
		certificate, err := open()
		return api.PushListenerResponseBody{Certificate: string(certificate)}, err
	})
}
