package mirror

import (
	"fmt"
	"net/url"
	"testing"
)

func TestTagPage(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		"": "[a b c] ", "n=2": "[a b] last=b&n=2", "n=2&last=b": "[c] ", "n=0": "[] ", "n=-1": "[a b c] ",
	} {
		values, _ := url.ParseQuery(query)
		if page, next := tagPage([]string{"a", "b", "c"}, values); fmt.Sprint(page, " ", next.Encode()) != want {
			t.Errorf("%q: got %v, %v; want %s", query, page, next, want)
		}
	}
}
