// Package commands runs hquorum's commands as users do, from the scripts in testdata/script. It needs only Go.
package commands
