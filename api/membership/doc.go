// Package membership describes hquorum's own servers: which are up, which leads, and what is wrong with each. It is the
// field members of the answer to /v1/status, and what `hquorum quorum` prints.
//
// /v1/openapi.json describes the same fields. Those with the tag json:"-" are not sent.
package membership
