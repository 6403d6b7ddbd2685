package upstream

import (
	"context"
	"errors"
	"net"
)

type failFastKey struct{}

// Promptly has the first word of a registry count: no limit is waited out, and one who
// stumbles is not asked again. It is for who has another answer, if an old one.
func Promptly(ctx context.Context) context.Context {
	return context.WithValue(ctx, failFastKey{}, true)
}

func isFailFast(ctx context.Context) bool { return ctx.Value(failFastKey{}) != nil }

// IsAway reports whether nobody answered: the connection was refused, or led nowhere, or
// nothing came of it. Who answers with an error is there.
func IsAway(err error) bool {
	if errors.Is(err, ErrDenied) {
		return false // it is this node that does not go there
	}
	var unknown *net.DNSError
	if errors.As(err, &unknown) && unknown.IsNotFound {
		return false // there is no such host
	}
	var late net.Error
	return isDial(err) || errors.As(err, &late) && late.Timeout()
}
