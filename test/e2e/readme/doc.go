// Package readme tests that the README's steps lead to a healthy HBase.
package readme
