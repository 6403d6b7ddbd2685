package retention

import (
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestLinkAttachments(t *testing.T) {
	t.Parallel()
	app, signature, huge := &storedImage{root: "app"}, &storedImage{root: "sig", size: 1}, &storedImage{root: "huge"}
	huge.size = maxAttachedBytes
	linkAttachments(
		map[digest.Digest]*storedImage{"app": app, "sig": signature, "huge": huge},
		map[digest.Digest][]digest.Digest{"app": {"huge", "sig", "sig", "app", "absent"}, "sig": {"app"}},
	)
	if len(app.children) != 1 || app.children[0] != signature || len(huge.parents) > 0 {
		t.Errorf("the image keeps %d attachments, want only its signature", len(app.children))
	}
	if len(app.parents) > 0 {
		t.Error("an image and its signature keep each other")
	}
}
