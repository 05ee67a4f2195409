// Package report lays out a verdict, its problems and an incident for users, in their time zone. The command line and
// the dashboard share it, so that both say the same.
//
// Text from znodes is escaped, so that Markdown renders it as neither links nor formatting. All functions are pure.
package report
