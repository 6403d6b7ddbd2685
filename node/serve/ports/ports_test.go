package ports

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// serve returns the address of a server that responds with the given header.
func serve(t *testing.T, start func(http.Handler) *httptest.Server, header, value string) string {
	s := start(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set(header, value) }))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestPlan(t *testing.T) {
	node := Listener{"registry", serve(t, httptest.NewServer, "Server", "dockchain")}
	login := Listener{"mirror", serve(t, httptest.NewTLSServer, "WWW-Authenticate", `Basic realm="dockchain"`)}
	other := Listener{"mirror", serve(t, httptest.NewServer, "Server", "nginx")}
	otherPeer := Listener{"peer", fmt.Sprint("/ip4/127.0.0.1/tcp/", other.port())}
	silent := Listener{"bittorrent", other.Addr}
	type list = []Listener
	for name, tt := range map[string]struct {
		Planner
		want []string
	}{
		"a node":               {Planner{Wanted: list{node}}, []string{"registry"}},
		"TLS and a login":      {Planner{Wanted: list{login}}, []string{"mirror"}},
		"other programs":       {Planner{Wanted: list{node, other, otherPeer}}, []string{"registry"}},
		"a default port":       {Planner{Wanted: list{other}, Defaults: list{other}}, []string{"mirror"}},
		"a fixed default port": {Planner{Wanted: list{other}, Defaults: list{other}, Fixed: []string{"mirror"}}, nil},
		"its own default port": {Planner{Wanted: list{other}, Defaults: list{other}, Held: list{other}}, nil},
		"fixed":                {Planner{Wanted: list{node}, Fixed: []string{"registry"}}, nil},
		"its own port":         {Planner{Wanted: list{node}, Held: list{node}}, nil},
		"off or any port":      {Planner{Wanted: list{{"mirror", ""}, {"api", "127.0.0.1:0"}}}, nil},
		"silent, alone":        {Planner{Wanted: list{silent}}, nil},
		"silent, beside nodes": {Planner{Wanted: list{silent}, Defaults: list{node}}, []string{"bittorrent"}},
	} {
		tt.Home = t.TempDir()
		var got []string
		for _, m := range tt.Plan(t.Context()) {
			got = append(got, m.Setting)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: moved %q, want %q", name, got, tt.want)
		}
	}
}

func TestSavedPort(t *testing.T) {
	taken := Listener{"registry", serve(t, httptest.NewServer, "Server", "nginx")}
	saved := Moves{{"registry", 1, uint16(taken.port())}}
	p := Planner{Home: t.TempDir(), Wanted: []Listener{{"registry", "127.0.0.1:1"}}}
	if err := saved.Save(p.Home); err != nil {
		t.Fatal(err)
	}
	if got := p.Plan(t.Context()); len(got) != 1 || got[0] == saved[0] {
		t.Errorf("taken: got %v, want another port", got)
	}
	p.Held = []Listener{taken}
	if got := p.Plan(t.Context()); !slices.Equal(got, saved) {
		t.Errorf("free: got %v, want %v", got, saved)
	}
	p.Wanted[0].Addr = "127.0.0.1:2"
	if got := p.Plan(t.Context()); got != nil {
		t.Errorf("after a change of the setting: got %v", got)
	}
}

func TestOverlaps(t *testing.T) {
	for _, tt := range []struct {
		a, b string
		want bool
	}{
		{"127.0.0.1:80", "127.0.0.1:80", true},
		{"127.0.0.1:80", ":80", true},
		{"0.0.0.0:80", "[::1]:80", true},
		{"127.0.0.1:80", "/ip4/0.0.0.0/tcp/80", true},
		{"127.0.0.1:80", "127.0.0.2:80", false},
		{"127.0.0.1:0", "127.0.0.1:0", false},
		{"/ip6/::/tcp/80", "/ip4/0.0.0.0/tcp/80", false},
		{":80", "/ip4/0.0.0.0/udp/80/quic-v1", false},
		{"", "", false},
	} {
		if got := (Listener{Addr: tt.a}).overlaps(Listener{Addr: tt.b}); got != tt.want {
			t.Errorf("%q and %q: got %v", tt.a, tt.b, got)
		}
	}
}

func FuzzMoves(f *testing.F) {
	f.Add([]byte(`[{"setting":"peer","from":4747,"to":10000}]`), "/ip6/::/udp/4747/quic-v1")
	f.Add([]byte(`[{"setting":"peer","from":0,"to":1}]`), "")
	f.Fuzz(func(t *testing.T, file []byte, addr string) {
		l := Listener{"peer", addr}
		before, _ := l.socket()
		l.Addr = decode(file).Apply(l)
		if after, _ := l.socket(); after.host != before.host || after.network != before.network {
			t.Errorf("%q became %q", addr, l.Addr)
		}
	})
}
