package exchange

import "context"

// Status returns the state of the stores, logs and peers. If x comes from [New], the caller adds version, home and
// addresses.
func (x *Exchange) Status(ctx context.Context) (Status, error) {
	s := x.services()
	return s.Deps.Node.Status(ctx, s.StatusReader)
}
