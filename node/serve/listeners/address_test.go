package listeners

import "testing"

// A registry address with TLS logins stays reserved for its users, while the other addresses serve anyone.
func TestServedAddresses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		addr   string
		hasTLS bool
		where  string
		keeps  bool
	}{
		{"127.0.0.1:5000", false, ":5000", false},
		{"localhost:5000", true, ":5000", false},
		{"10.9.9.1:5005", false, "10.9.9.1:5005", false},
		{"0.0.0.0:5000", false, "0.0.0.0:5000", false},
		{"0.0.0.0:5000", true, "", false},
		{"10.9.9.1:5000", true, ":5000", true},
		{"", false, "", false},
	} {
		if where, keeps := ServedAddr(tt.addr, tt.hasTLS); where != tt.where || keeps != tt.keeps {
			t.Errorf("%s, TLS %v: %q %v", tt.addr, tt.hasTLS, where, keeps)
		}
	}
}
