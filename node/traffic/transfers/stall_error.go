package transfers

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
)

// StallError wraps err in ErrTimeout if an idle timeout canceled ctx. It leaves a RejectedError unchanged.
func StallError(ctx context.Context, err error) error {
	var rejected *api.RejectedError
	if cause := context.Cause(ctx); cause != nil && errors.Is(cause, api.ErrTimeout) &&
		!errors.As(err, &rejected) && !errors.Is(err, api.ErrTimeout) {
		return fmt.Errorf("%w: %w", api.ErrTimeout, err)
	}
	return err
}
