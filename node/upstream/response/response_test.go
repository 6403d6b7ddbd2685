package response

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func respond(contentType, challenge, body string) *http.Response {
	return &http.Response{
		StatusCode: http.StatusForbidden,
		Header:     http.Header{"Content-Type": {contentType}, "Www-Authenticate": {challenge}},
		Body:       io.NopCloser(strings.NewReader(body)),
		Request:    &http.Request{Header: http.Header{"Authorization": {"Bearer s3cret"}}},
	}
}

func TestRead(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		contentType, challenge, body string
		form                         Form
		reason                       string
	}{
		{"application/json", "", `{"errors":[{"code":"DENIED","message":"has\r\nCVEs"}]}`, JSON, "has CVEs"},
		{"text/html", "", `{"errors":[{"code":"DENIED"}]}`, JSON, "DENIED"},
		{"", "", `{"errors":[{"code":403,"message":"token s3cret is blocked"}]}`, JSON, "token … is blocked"},
		{"text/html", "", "\n", Empty, ""},
		{"Text/HTML; charset=utf-8", "", "blocked", Page, ""},
		{"", "", "<!DOCTYPE html><title>403</title>", Page, ""},
		{"text/html", `Basic realm="registry"`, "<html>", Text, ""},
		{"text/plain", "", "404 page not found", Text, ""},
		{"application/json", "", `{"message":"no Route matched"}`, Text, ""},
	} {
		if e := Read(respond(c.contentType, c.challenge, c.body)); e.Form != c.form || e.Reason != c.reason {
			t.Errorf("%+v: got form %d, reason %q", c, e.Form, e.Reason)
		}
	}
}

func FuzzParseBody(f *testing.F) {
	f.Add("application/json", `{"errors":[{"message":"\u001b[2J`+strings.Repeat("é", 500)+`"}]}`)
	f.Add("text/html", "<html>")
	f.Fuzz(func(t *testing.T, contentType, body string) {
		form, first := parseBody(contentType, []byte(body))
		reason := OneLine(first.Code + first.Message)
		if form != JSON && reason != "" || utf8.RuneCountInString(reason) > maxReason ||
			strings.ContainsFunc(reason, unicode.IsControl) {
			t.Errorf("form %d, reason %q", form, reason)
		}
	})
}
