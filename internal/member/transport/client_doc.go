// Package peerclient calls other members at their peer ports. Every call ends within CallTimeout, and a failed greeting
// says in plain words what is wrong and what to check. A Client is safe for concurrent use.
package transport
