// Package zaplog passes what etcd and its client log on to zerolog. It limits the rate and the length of their lines,
// and knows none of their messages.
package zaplog
