package registry

import (
	"net/http"
	"strings"
)

// ollamaRegistry is the registry of the models on ollama.com.
const ollamaRegistry = "registry.ollama.ai"

// expandOllamaName turns _NAMESPACE/MODEL into the model's full name, and returns other names unchanged.
//
// Ollama accepts only NODE/NAMESPACE/MODEL, without dots in the namespace, so it cannot name a registry after the node.
// No OCI name begins with an underscore, so this form shadows no repository or author.
func expandOllamaName(name string) string {
	if model, ok := strings.CutPrefix(name, "_"); ok && strings.Count(model, "/") == 1 {
		return ollamaRegistry + "/" + model
	}
	return name
}

// ollamaQuery marks Ollama's range requests, which have Go's default user agent.
const ollamaQuery = "client=ollama"

func isOllama(req *http.Request) bool {
	return strings.HasPrefix(req.UserAgent(), "ollama") || req.URL.RawQuery == ollamaQuery
}

// setOllamaBlobLocation points Ollama back to the blob that it requested. It takes the address for its range requests
// from Location, even in a 200 response (server/download.go).
func setOllamaBlobLocation(x *requestState) {
	if isOllama(x.req) {
		x.w.Header().Set("Location", x.req.URL.EscapedPath()+"?"+ollamaQuery)
	}
}

// uploadLocation returns the Location of the upload at path. Ollama needs an absolute URL (server/upload.go). Other
// clients get the path, which is also right behind a proxy that hides the scheme or host.
func uploadLocation(req *http.Request, path string) string {
	if !isOllama(req) {
		return path
	}
	u := baseURL(req)
	u.Path = path
	return u.String()
}
