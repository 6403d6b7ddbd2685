package registrykeeper

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/authorretry"
)

// A reader waits out a rate limit of up to maxReaderPause, at most readerRetries times for one request. That is enough
// for ECR Public, which allows one request for a manifest each second.
const maxReaderPause, readerRetries = 10 * time.Second, 2

// ForAuthor returns a client for the author's own commands, which have no other source. Its requests follow package
// authorretry, and no earlier rate limit holds them back. The streams of [Client.OpenBlob] keep their timeouts.
func (c Client) ForAuthor() Client { return Client{Registries: c.Registries, isAuthors: true} }

// sender returns what sends one attempt of a request.
func (c Client) sender() Registries {
	if c.isAuthors {
		return c.Registries.WithoutRetries(authorretry.AnswerTimeout)
	}
	return c.Registries
}

// isTransient reports whether c tries again after err. A reader does not wait for a registry that is down.
func (c Client) isTransient(err error) bool {
	if c.isAuthors {
		return upstream.IsTransient(err)
	}
	return errors.Is(err, api.ErrRegistryRateLimited)
}

// ask calls attempt with the retries of c. request names it in the author's errors.
func ask[T any](ctx context.Context, c Client, request string, attempt func() (T, error)) (result T, _ error) {
	try := func() (err error) {
		result, err = attempt()
		return err
	}
	repeat := repeatAsReader
	if c.isAuthors {
		repeat = repeatAsAuthor
	}
	err := repeat(ctx, try)
	return result, c.named(request, err)
}

// named adds the request to an author's error.
func (c Client) named(request string, err error) error {
	if err == nil || !c.isAuthors {
		return err
	}
	return fmt.Errorf("%s: %w", request, err)
}

func repeatAsAuthor(ctx context.Context, attempt func() error) error {
	return authorretry.Do(ctx, upstream.IsTransient, attempt)
}

func repeatAsReader(ctx context.Context, attempt func() error) error {
	for n := 0; ; n++ {
		err := attempt()
		limit, isLimited := errors.AsType[*upstream.RateError](err)
		if !isLimited || limit.Busy || n == readerRetries {
			return err
		}
		deadline, hasDeadline := ctx.Deadline()
		pause := time.Until(limit.Until)
		isTooLong := pause > maxReaderPause || (hasDeadline && limit.Until.After(deadline))
		if isTooLong || !retry.Sleep(ctx, pause) {
			return err
		}
	}
}
