// Package keyspace verifies hquorum's keys in one copy of an etcd's data, embedded or external.
package verify
