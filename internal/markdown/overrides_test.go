package markdown

import (
	"fmt"
	"strings"
	"testing"
)

func TestDirectionOverridesAreReplaced(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"a\u202eb", "a&#x202e;b", "> **a&#8295;b**", "`a\u202eb`", "    a\u2066b", "[x](http://x/?a\u202eb)"} {
		if got := fmt.Sprint(Parse(source)); !strings.Contains(got, "a\ufffdb") {
			t.Errorf("%q becomes %q", source, got)
		}
	}
}
