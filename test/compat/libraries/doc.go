// Package libraries runs Go packages and examples of hquorum against a real ZooKeeper.
package libraries
