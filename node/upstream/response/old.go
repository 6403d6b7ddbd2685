package response

import (
	"fmt"
	"net/http"
	"strings"
)

// oldAnswerWarning begins the Warning header with which a node marks an old answer. See transfers.Pulled.Old.
const oldAnswerWarning = `299 - "the registry does not answer;`

// CheckCurrent returns an error if res is an old answer, which a node serves in an outage. A pinned tag that its
// registry has deleted passes, because there is no newer answer to wait for.
func CheckCurrent(res *http.Response) error {
	for _, warning := range res.Header.Values("Warning") {
		if strings.HasPrefix(warning, oldAnswerWarning) {
			return fmt.Errorf("%s has only an old answer, which is never signed", res.Request.URL.Host)
		}
	}
	return nil
}
