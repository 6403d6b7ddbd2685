package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/upstream/hoststoml"
	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

func TestPassedOnAliasFollowsItsSource(t *testing.T) {
	const alias = "server = 'https://a.example'\n"
	dir := t.TempDir()
	source := filepath.Join(dir, "hosts.toml")
	for _, c := range []struct {
		source string
		want   error
	}{{"", fs.ErrNotExist}, {alias, nil}, {"# " + alias, ErrOutdated}, {"server = 'https://b.example'", ErrOutdated}} {
		err := os.WriteFile(source+".copy", []byte(hoststoml.SourcePrefix+source+"\n"+alias), 0o600)
		if c.source != "" {
			err = errors.Join(err, os.WriteFile(source, []byte(c.source), 0o600))
		}
		if _, got := loadPassedOn(source + ".copy"); err != nil || !errors.Is(got, c.want) {
			t.Errorf("%q: got %v, %v", c.source, got, err)
		}
	}
}

const setupBlock = hoststoml.BlockBegin + "\n[host.'http://localhost:5000']\n" + hoststoml.BlockEnd + "\n"

// dockerWith returns the settings of a machine with these files for r.example. ETC stands for its /etc.
func dockerWith(t *testing.T, copied, hosts, daemon string) PassedOn {
	t.Helper()
	etc := t.TempDir()
	return PassedOn{hoststoml.PassedOnDir(machinetest.Write(t, etc, map[string]string{
		"dockchain/registries/docker/r.example.toml": strings.ReplaceAll(copied, "ETC", etc),
		"dockchain/registries/docker/copy.pem":       "old",
		"docker/certs.d/r.example/hosts.toml":        hosts,
		"docker/certs.d/r.example/own.pem":           "new",
		"docker/daemon.json":                         daemon,
	}))}
}

func TestPassedOnTrustFollowsItsSource(t *testing.T) {
	t.Parallel()
	const (
		from     = hoststoml.FolderPrefix + "ETC/docker/certs.d/r.example\n"
		aliases  = hoststoml.SourcePrefix + "ETC/docker/certs.d/r.example/hosts.toml\n"
		daemon   = from + hoststoml.DaemonPrefix + "ETC/docker/daemon.json\n"
		skip     = "skip_verify = true\n"
		insecure = skip + "server = 'http://r.example'\n"
		listed   = `{"insecure-registries": ["r.example"]}`
		ca       = "ca = 'copy.pem'"
		mirror   = "[host.'https://m.example']\n"
		strict   = hoststoml.BlockBegin + "\n" + hoststoml.StrictMarker + hoststoml.BlockEnd + "\n"
	)
	for name, c := range map[string]struct{ copied, hosts, daemon, want string }{
		"other edit":           {from + skip, skip + "dial_timeout = '1s'\n" + setupBlock, "", "1 skip"},
		"removed":              {from + skip, setupBlock, "", "1"},
		"invalid file":         {from + skip, "[", "", "1 skip"},
		"strict":               {from + skip, strict + hoststoml.DisabledPrefix + skip, "", "1 skip"},
		"strict, alias":        {aliases + mirror, strict + hoststoml.DisabledPrefix + mirror, "", "2"},
		"removed mirror":       {aliases + mirror, setupBlock, "", "1"},
		"respelt mirror":       {from + mirror, "[host.'https://m.example:443']\n", "", "2"},
		"respelt plain mirror": {from + "[host.'http://m.example']", "[host.'http://m.example:80']", "", "2"},
		"insecure":             {daemon + insecure, "", listed, "1 skip http"},
		"no longer insecure":   {daemon + insecure, "", "{}", "1"},
		"edited block":         {daemon + insecure, setupBlock, listed, "1"},
		"renewed CA":           {from + ca, "ca = 'own.pem'", "", "1 own.pem"},
		"hidden CA":            {from + ca, "ca = 'hidden/own.pem'", "", "1 copy.pem"},
		"deleted CA":           {from + ca, "ca = 'gone.pem'", "", "1"},
		"removed CA":           {from + ca, setupBlock, "", "1"},
		"added mirror":         {from + ca, hoststoml.BlockBegin + "\nca = 'own.pem'\n" + hoststoml.BlockEnd + "\n" + mirror, "", "1 own.pem"},
		"hidden client":        {hoststoml.FolderPrefix + "ETC/hidden/certs.d/r.example\n" + ca, "", "", "1 copy.pem"},
		"old copy":             {skip, skip + setupBlock, "{}", "1 skip"},
		"old copy, removed":    {skip, setupBlock, "{}", "1"},
		"old copy, flags":      {insecure, strict, "{}", "1 skip http"},
		"old copy, unlisted":   {insecure, strict, `{"insecure-registries": []}`, "1"},
	} {
		hosts, err := dockerWith(t, c.copied, c.hosts, c.daemon).Hosts("r.example")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got, server := fmt.Sprint(len(hosts)), hosts[len(hosts)-1]
		if server.skipsVerify() {
			got += " skip"
		}
		if server.isPlain() {
			got += " http"
		}
		for _, file := range server.TLS.CAs {
			got += " " + filepath.Base(file)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestClientsVerify(t *testing.T) {
	t.Parallel()
	for hosts, want := range map[string]bool{
		"":                                        false,
		setupBlock:                                true,
		"ca = 'own.pem'\n" + setupBlock:           true,
		"ca = 'hidden/own.pem'\n" + setupBlock:    false,
		"skip_verify = true\n" + setupBlock:       false,
		setupBlock + "[host.'http://r.example']":  false,
		setupBlock + "[host.'https://m.example']": false,
	} {
		if got := dockerWith(t, "", hosts, "{}").ClientsVerify("r.example"); got != want {
			t.Errorf("%q: got %t", hosts, got)
		}
	}
}

func FuzzClientFiles(f *testing.F) {
	f.Add("skip_verify = true", setupBlock, `{"insecure-registries": ["10.0.0.0/8"]}`)
	f.Fuzz(func(t *testing.T, copied, hosts, daemon string) {
		dockerWith(t, copied, hosts, daemon).ClientsVerify("r.example")
	})
}
