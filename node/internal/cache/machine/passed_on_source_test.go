package machine

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/hoststoml"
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
