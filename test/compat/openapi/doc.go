// Package openapi checks the description of the HTTP API, and the answers against it, with an independent reader of
// OpenAPI. It needs only Go.
package openapi
