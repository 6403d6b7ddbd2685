package machine

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

func TestCandidates(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ conf, host, want string }{
		{"", "hub.example", "hub.example."},
		{"search a b. # c", "hub.example", "hub.example. hub.example.a. hub.example.b."},
		{"search a\ndomain b", "hub", "hub.b. hub."},
		{"search a\noptions edns0 ndots:5", "hub.example", "hub.example.a. hub.example."},
		{"search .", "hub", "hub."},
		{"search a", "hub.", "hub."},
	} {
		if got := strings.Join(parseResolvConf(tc.conf).candidates(tc.host), " "); got != tc.want {
			t.Errorf("%s with %q: got %s, want %s", tc.host, tc.conf, got, tc.want)
		}
	}
}

func withResolvConf(t *testing.T, text string) Dir {
	return Dir(machinetest.Write(t, t.TempDir(), map[string]string{"resolv.conf": text}))
}

func TestDial(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	d := withResolvConf(t, machinetest.NameServer(t, "hub.corp.example.")+"search other.example corp.example")
	for _, host := range []string{"hub", "hub.corp.example", "localhost", "127.0.0.1"} {
		c, err := d.Dial(t.Context(), nil, net.Dialer{}, "tcp4", host+":"+port)
		if err != nil {
			t.Fatal(err)
		}
		_ = c.Close()
	}
	_, err = d.Dial(t.Context(), nil, net.Dialer{}, "tcp", "missing:"+port)
	if dns, ok := errors.AsType[*net.DNSError](err); !ok || !dns.IsNotFound || dns.Name != "missing" {
		t.Errorf("an unknown host: %v", err)
	}
}

func TestSilentNameServer(t *testing.T) {
	t.Parallel()
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	conf := "options timeout:1\nnameserver " + silent.LocalAddr().String() + "\n"
	_, err = withResolvConf(t, conf).Lookup(t.Context(), nil, "hub.example")
	if dns, ok := errors.AsType[*net.DNSError](err); !ok || !dns.IsTimeout {
		t.Errorf("without another server: %v", err)
	}
	conf += machinetest.NameServer(t, "hub.example.")
	if _, err := withResolvConf(t, conf).Lookup(t.Context(), nil, "hub.example"); err != nil {
		t.Errorf("with a second server: %v", err)
	}
}

func FuzzResolvConf(f *testing.F) {
	f.Add("nameserver 192.0.2.1\nnameserver fe80::1%eth0\nsearch a.example\noptions ndots:5 timeout:0 attempts:-1\n")
	f.Fuzz(func(t *testing.T, text string) {
		if c := parseResolvConf(text); len(c.servers) == 0 || c.attempts < 1 || c.timeout <= 0 {
			t.Errorf("%q allows no query: %+v", text, c)
		}
	})
}
