// Package input reads the text that people write for hquorum: configurations, passwords, certificates, scripts
// and environment variables, whichever program saved them.
//
// It removes a byte order mark, and converts UTF-16 that has one to UTF-8. Text in a non-Unicode encoding is left
// unchanged, because nothing in such a file identifies its code page. Callers that use its values should reject it
// with the error of Check.
package input
