// Package generated tests that the generated code matches its sources.
package generated
