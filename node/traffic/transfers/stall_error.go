package transfers

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/api/errdefs"
)

// StallError wraps err in ErrTimeout if an idle timeout canceled ctx. It leaves a RejectedError unchanged.
func StallError(ctx context.Context, err error) error {
	var rejected *errdefs.RejectedError
	if cause := context.Cause(ctx); cause != nil && errors.Is(cause, errdefs.ErrTimeout) &&
		!errors.As(err, &rejected) && !errors.Is(err, errdefs.ErrTimeout) {
		return fmt.Errorf("%w: %w", errdefs.ErrTimeout, err)
	}
	return err
}
