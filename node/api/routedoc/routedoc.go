// Package routedoc describes the routes and error codes of the HTTP API. go generate ./cmd/dockchain makes
// docs/http-api.md from it. No program imports it.
package routedoc

import (
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// Route documents one route for the API reference.
type Route struct {
	Pattern string // http.ServeMux pattern: "GET /api/v1/search"
	Does    string // what the route does, as shown in the API reference
	Query   string // query parameters, with optional notes in parentheses: "ref=REF author=ID"
	Body    any    // a value of the request type; nil: no body
	Answer  any    // a value of the response type; nil: 204 No Content
	Or      any    // a value of an alternative response type, or nil
	Plain   string // description of a non-JSON response
	Stream  bool   // whether the response streams progress lines before its result
}

// RouteGroup is a section of related routes in the API reference.
type RouteGroup struct {
	Name   string
	Routes []Route
}

// ErrorCode documents an error code of the API.
type ErrorCode struct {
	Code   string
	Status int    // HTTP status
	Means  string // one-line explanation of what the error code means
}

// ErrorCodes returns all error codes, for the API reference.
func ErrorCodes() []ErrorCode {
	codes := []ErrorCode{{api.CodeInternal, http.StatusInternalServerError, "any other error; see the message"}}
	for _, p := range api.Problems() {
		if p.Code != "" && !slices.ContainsFunc(codes, func(c ErrorCode) bool { return c.Code == p.Code }) {
			codes = append(codes, ErrorCode{p.Code, p.Status, p.Err.Error()})
		}
	}
	return codes
}

// Routes returns the documentation of every route, for the API reference.
func Routes() []RouteGroup {
	return []RouteGroup{
		{"Images", imageRouteDocs()},
		{"Shared images", shareRouteDocs()},
		{"Networks", networkRouteDocs()},
		{"Questions and answers", talkRouteDocs()},
		{"News", newsRouteDocs()},
		{"Journal", journalRouteDocs()},
		{"The node", nodeRouteDocs()},
		{"Storage", storageRouteDocs()},
		{"Local registry", registryRouteDocs()},
		{"Authors", authorRouteDocs()},
		{"People you trust", trustRouteDocs()},
		{"What your author signs", statementRouteDocs()},
		{"Logs and witnesses", ledgerRouteDocs()},
		{"The page", pageRouteDocs()},
		{"For other programs", monitoringRouteDocs()},
	}
}
