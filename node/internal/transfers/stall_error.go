package transfers

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/internal/problem"
)

// StallError prefers the reason why the context ended to what its end caused.
func StallError(ctx context.Context, err error) error {
	var rejected *problem.RejectedError
	if cause := context.Cause(ctx); cause != nil && errors.Is(cause, problem.ErrTimeout) &&
		!errors.As(err, &rejected) && !errors.Is(err, problem.ErrTimeout) {
		return fmt.Errorf("%w: %w", problem.ErrTimeout, err)
	}
	return err
}
