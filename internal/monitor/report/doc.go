// Package report lays out a verdict, its findings and an incident for users, in their time zone. The command line and
// the dashboard share it, so that both show the same text.
//
// Text from znodes is escaped, so that Markdown renders it as neither links nor formatting. All functions are pure.
package report
