package response

import "errors"

// A HostError names the server at which a request failed: a registry, or its mirror, token server or storage.
type HostError struct {
	Host      string
	IsStorage bool // the registry has redirected there
	Err       error
}

func (e *HostError) Error() string {
	if e.IsStorage {
		return "it redirects to " + e.Host + ": " + e.Err.Error()
	}
	return e.Err.Error()
}

func (e *HostError) Unwrap() error { return e.Err }

// HostOf returns the server from which err stems, or the zero value.
func HostOf(err error) HostError {
	if e, ok := errors.AsType[*HostError](err); ok {
		return *e
	}
	return HostError{}
}
