// Package recovery follows the manual's recipes for backups and disasters, with the commands that its pages print.
package recovery
