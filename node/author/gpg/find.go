package gpg

import (
	"context"
	"errors"
	"fmt"
)

// Find returns ErrNoKey unless gpg has a matching private key, possibly on a smartcard. It never prompts for a
// passphrase.
func Find(ctx context.Context, key string) error {
	_, _, err := run(ctx, nil, "--batch", "--list-secret-keys", "--", key)
	if err == nil || ctx.Err() != nil || errors.Is(err, ErrNoProgram) {
		return err
	}
	return fmt.Errorf("%w: %.100q", ErrNoKey, key)
}
