package response

import (
	"io"
	"testing"
)

func TestRefusal(t *testing.T) {
	t.Parallel()
	const (
		denied       = `{"errors":[{"code":"DENIED","message":"no"}]}`
		unauthorized = `{"errors":[{"code":"UNAUTHORIZED"}]}`
		readOnly     = `{"errors":[{"code":"DENIED","message":"read-only","is_readonly":true}]}`
		unsupported  = `{"errors":[{"code":"UNSUPPORTED"}]}`
	)
	for name, c := range map[string]struct {
		status          int
		body            string
		fromTokenServer bool
		want            Refusal
	}{
		"challenge":              {status: 401, want: Unauthorized},
		"401 with another code":  {status: 401, body: denied, want: Unauthorized},
		"403 with another code":  {status: 403, body: unauthorized, want: Denied},
		"policy":                 {status: 412, want: Withheld},
		"expired tag":            {status: 410, body: unsupported, want: Withheld},
		"proxy's 410":            {status: 410, body: "gone"},
		"expired token":          {status: 400, body: denied, want: Denied},
		"invalid token":          {status: 400, body: unauthorized, want: Unauthorized},
		"disabled namespace":     {status: 405, body: denied, fromTokenServer: true, want: Denied},
		"read-only mode":         {status: 405, body: readOnly},
		"read-only token server": {status: 405, body: readOnly, fromTokenServer: true},
		"unsupported request":    {status: 405, body: unsupported},
		"proxy's page":           {status: 400, body: "<html>DENIED</html>"},
		"hidden image":           {status: 404, body: denied},
		"token server's 404":     {status: 404, body: denied, fromTokenServer: true, want: Denied},
		"rate limit":             {status: 429, body: denied},
		"server error":           {status: 503, body: denied},
	} {
		res := respond("", "", c.body)
		res.StatusCode = c.status
		e := Read(res)
		e.FromTokenServer = c.fromTokenServer
		if got := e.Refusal(); got != c.want {
			t.Errorf("%s: Refusal() = %d, want %d", name, got, c.want)
		}
		if body, err := io.ReadAll(res.Body); string(body) != c.body || err != nil {
			t.Errorf("%s: the body is %q, %v after Read, want all of it", name, body, err)
		}
	}
}
