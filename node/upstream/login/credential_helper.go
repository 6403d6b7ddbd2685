package login

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// helperTimeout limits the run time of a credential helper. Some helpers call cloud APIs.
const helperTimeout = 10 * time.Second

// identityUser is the user name that marks the password as an identity token.
const identityUser = "<token>"

// errHelper marks the errors of credential helpers, and begins their messages.
var errHelper = errors.New("the credential helper")

// ErrHelperHasNoLogin means that a helper of credHelpers says "not found". The user may have logged out, but Amazon's
// helper also reports its failures that way.
var ErrHelperHasNoLogin = errors.New("has no login")

// runHelper runs a credential helper of Docker
// (https://github.com/docker/docker-credential-helpers#development):
//
//	$ echo quay.io | docker-credential-pass get
//	{"ServerURL":"quay.io","Username":"alice","Secret":"…"}
func runHelper(name, server string) (Secret, error) {
	ctx, cancel := context.WithTimeout(context.Background(), helperTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "docker-credential-"+name, "get")
	cmd.Stdin = strings.NewReader(server + "\n")
	cmd.WaitDelay = time.Second
	var out bytes.Buffer
	cmd.Stdout = &out
	err := cmd.Run()
	said := strings.TrimSpace(out.String())
	switch {
	case err == nil:
		return decodeHelper(out.Bytes())
	case strings.HasPrefix(said, "credentials not found"): // the helper has no login for this server
		return Secret{}, nil
	case errors.Is(err, exec.ErrNotFound):
		return Secret{}, fmt.Errorf("%w docker-credential-%s is not in the PATH of this node", errHelper, name)
	}
	return Secret{}, fmt.Errorf("%w docker-credential-%s fails: %w: %.200q", errHelper, name, err, said)
}

func decodeHelper(b []byte) (Secret, error) {
	var a struct{ Username, Secret string }
	if err := json.Unmarshal(b, &a); err != nil {
		return Secret{}, fmt.Errorf("%w does not answer with JSON: %w", errHelper, err)
	}
	return NewSecret(a.Username, a.Secret), nil
}

// NewSecret returns a Secret for user and password. If user is "<token>", password is an identity token.
func NewSecret(user, password string) Secret {
	if user == identityUser {
		return Secret{Identity: password}
	}
	return Secret{User: user, Password: password}
}
