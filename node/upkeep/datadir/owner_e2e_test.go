//go:build e2e

package datadir

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// Root neither empties nor gives away a folder of its own to which the node's user made a link.
func TestForeignLink(t *testing.T) {
	testenv.Root(t)
	t.Chdir(t.TempDir())
	const user = 65532
	if err := errors.Join(
		os.Mkdir("roots", 0o700),
		os.MkdirAll("home/"+RestoringDir, 0o700),
		os.Symlink("../blobs", "home/"+RestoringDir+"/blobs"),
		os.Symlink("../roots", "home/blobs"),
		os.Lchown("home/blobs", user, user),
		os.Chown("home", user, user),
	); err != nil {
		t.Fatal(err)
	}
	if err := chownLike("home", "home/"+RestoringDir); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("changing the owner: %v", err)
	}
	if err := clearRestored("home"); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("clearing: %v", err)
	}
}
