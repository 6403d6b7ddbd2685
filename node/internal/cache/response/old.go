package response

import (
	"fmt"
	"net/http"
	"strings"
)

// oldAnswerWarning begins each Warning header with which a node marks an old answer. See transfers.Pulled.Old.
const oldAnswerWarning = `299 - "the registry `

// CheckCurrent returns an error if res is an old answer, which a node serves in an outage.
func CheckCurrent(res *http.Response) error {
	for _, warning := range res.Header.Values("Warning") {
		text, ok := strings.CutPrefix(warning, oldAnswerWarning)
		if ok && (strings.HasPrefix(text, "does not answer;") || strings.HasPrefix(text, "no longer has this tag;")) {
			return fmt.Errorf("%s has only an old answer, which is never signed", res.Request.URL.Host)
		}
	}
	return nil
}
