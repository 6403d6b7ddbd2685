package upstream

import (
	"net/http"
	"slices"
	"testing"
	"time"
)

func TestAllowances(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	c := New(Config{Now: func() time.Time { return now }})
	says := func(by allowanceKey, limit, left string) {
		c.allowances.record(by, &http.Response{Header: http.Header{"Ratelimit-Limit": {limit}, "Ratelimit-Remaining": {left}}}, nil, now)
	}
	hub := allowanceKey{registry: "docker.io"}
	says(hub, "200;w=21600", "150;w=21600")
	says(allowanceKey{"docker.io", true}, "100;w=21600", "76;w=21600")
	says(allowanceKey{registry: "quay.io"}, "", "")
	for _, bad := range []string{"-1", "x", "99999999999", ";w=1"} {
		says(hub, "200", bad)
	}
	want := Allowance{"docker.io", 100, 76, 6 * time.Hour, now}
	if got := c.Allowances(); !slices.Equal(got, []Allowance{want}) {
		t.Errorf("%+v", got)
	}
	c.allowances.record(hub, nil, &RateError{}, now)
	if got := c.Allowances(); len(got) != 1 || got[0].Remaining != 0 || got[0].Limit != 200 {
		t.Errorf("once it refuses: %+v", got)
	}
	now = now.Add(7 * time.Hour)
	if got := c.Allowances(); len(got) != 0 {
		t.Errorf("seven hours later: %+v", got)
	}
}
