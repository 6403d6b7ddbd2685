package response

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// oldAnswerWarning begins each Warning header with which a node marks an old answer. See transfers.Pulled.Old.
const oldAnswerWarning = `299 - "the registry `

type currentOnlyKey struct{}

// RequireCurrent marks the requests whose answers will be signed. They may go to a node, which serves old answers in
// an outage.
func RequireCurrent(ctx context.Context) context.Context {
	return context.WithValue(ctx, currentOnlyKey{}, true)
}

// CheckCurrent returns an error if res is a node's old answer, and ctx stems from [RequireCurrent].
func CheckCurrent(ctx context.Context, res *http.Response) error {
	if ctx.Value(currentOnlyKey{}) == nil {
		return nil
	}
	for _, warning := range res.Header.Values("Warning") {
		text, ok := strings.CutPrefix(warning, oldAnswerWarning)
		if ok && (strings.HasPrefix(text, "does not answer;") || strings.HasPrefix(text, "no longer has this tag;")) {
			return fmt.Errorf("%s has only an old answer, which is never signed", res.Request.URL.Host)
		}
	}
	return nil
}
