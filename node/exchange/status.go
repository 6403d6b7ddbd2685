package exchange

import "context"

// Status returns the state of the stores, logs and peers. The caller adds version, home and addresses.
func (x *Exchange) Status(ctx context.Context) (Status, error) {
	return x.services().StatusReader.Status(ctx)
}
