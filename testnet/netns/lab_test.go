//go:build e2e

package netns_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/netns"
)

// TestMain also acts as the helper programs that the tests run inside network namespaces.
func TestMain(m *testing.M) {
	role, arg, _ := strings.Cut(os.Getenv("NETNS_TEST_ROLE"), " ")
	var err error
	switch role {
	case "":
		os.Exit(m.Run())
	case "serve":
		err = serve(arg)
	case "get":
		err = get(arg)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// serve answers each connection with the address it came from and as many bytes
// as the argument says.
func serve(size string) error {
	n, err := strconv.Atoi(size)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", ":80")
	if err != nil {
		return err
	}
	fmt.Println("serving")
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		fmt.Fprintln(c, c.RemoteAddr())
		c.Write(bytes.Repeat([]byte{'x'}, n))
		c.Close()
	}
}

func get(addr string) error {
	// A first packet that is lost is sent again after a second.
	c, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err != nil {
		return err
	}
	_, err = io.Copy(os.Stdout, c)
	return err
}

func newLab(t *testing.T) *netns.Lab {
	t.Helper()
	testenv.Root(t)
	for _, program := range []string{"ip", "nft", "sysctl"} {
		testenv.Program(t, program)
	}
	lab, err := netns.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := lab.Close(); err != nil {
			t.Errorf("closing the lab: %v", err)
		}
	})
	return lab
}

func place(t *testing.T) func(*netns.Place, error) *netns.Place {
	return func(p *netns.Place, err error) *netns.Place {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
}

func play(p *netns.Place, role string) *exec.Cmd {
	cmd := p.Command("/proc/self/exe")
	self, _ := os.Executable()
	cmd.Args[len(cmd.Args)-1] = self
	cmd.Env = append(os.Environ(), "NETNS_TEST_ROLE="+role)
	return cmd
}

// startServer runs the server in a place until the test ends.
func startServer(t *testing.T, p *netns.Place, size int) {
	t.Helper()
	cmd := play(p, fmt.Sprint("serve ", size))
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if _, err := io.ReadFull(out, make([]byte, len("serving\n"))); err != nil {
		t.Fatal(err)
	}
}

// TestPlaces checks connectivity between public hosts, through NAT and within a LAN, as well as cut and lossy links.
func TestPlaces(t *testing.T) {
	lab := newLab(t)
	made := place(t)
	link := netns.Link{Delay: time.Millisecond, Loss: 0.02, Rate: 20e6}
	server := made(lab.Public(link))
	public := made(lab.Public(netns.Link{}))
	cone := made(lab.Home(netns.Cone, netns.Link{}))
	symmetric := made(lab.Home(netns.Symmetric, netns.Link{}))
	neighbour := made(cone.Neighbour())
	third := made(cone.Neighbour())
	const size = 1 << 20
	for _, p := range []*netns.Place{server, cone, third} {
		startServer(t, p, size)
	}
	ask := func(from *netns.Place, addr string) (seen string, n int, err error) {
		out, err := play(from, "get "+addr+":80").Output()
		line, rest, _ := bytes.Cut(out, []byte("\n"))
		host, _, _ := net.SplitHostPort(string(line))
		return host, len(rest), err
	}
	for name, tt := range map[string]struct {
		from *netns.Place
		to   string
		seen string // "" if it must not get through
	}{
		"public to public":       {public, server.Addr.String(), public.Addr.String()},
		"cone to public":         {cone, server.Addr.String(), cone.Addr.String()},
		"symmetric to public":    {symmetric, server.Addr.String(), symmetric.Addr.String()},
		"public into a home":     {public, cone.Addr.String(), ""},
		"home into a home":       {symmetric, cone.Addr.String(), ""},
		"neighbour to neighbour": {neighbour, cone.Inside.String(), neighbour.Inside.String()},
		"neighbour to a third":   {neighbour, third.Inside.String(), neighbour.Inside.String()},
		"neighbour to public":    {neighbour, server.Addr.String(), cone.Addr.String()},
	} {
		seen, n, err := ask(tt.from, tt.to)
		if tt.seen == "" {
			if err == nil {
				t.Errorf("%s: got through", name)
			}
			continue
		}
		if err != nil || seen != tt.seen || n != size {
			t.Errorf("%s: seen as %q with %d bytes, %v; want %q with %d", name, seen, n, err, tt.seen, size)
		}
	}
	server.Cut()
	if _, _, err := ask(public, server.Addr.String()); err == nil {
		t.Error("a cut place was reached")
	}
	server.Heal()
	if _, n, err := ask(public, server.Addr.String()); err != nil || n != size {
		t.Errorf("after healing: %d bytes, %v", n, err)
	}
	if err := server.BlockTCP(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := ask(public, server.Addr.String()); err == nil {
		t.Error("TCP passed the firewall")
	}
}

// The test process can listen and dial inside a host's namespace.
func TestSockets(t *testing.T) {
	lab := newLab(t)
	made := place(t)
	server := made(lab.Public(netns.Link{}))
	home := made(lab.Home(netns.Cone, netns.Link{}))
	l, err := server.Listen(server.Addr.String() + ":80")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := home.DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	seen, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer seen.Close()
	if host, _, _ := net.SplitHostPort(seen.RemoteAddr().String()); host != home.Addr.String() {
		t.Errorf("seen as %s, want %s", host, home.Addr)
	}
	if _, err := server.Neighbour(); err == nil {
		t.Error("a public place has a neighbour")
	}
	for range 39 {
		made(home.Neighbour())
	}
	if _, err := home.Neighbour(); err == nil {
		t.Error("a home has 41 places")
	}
}
