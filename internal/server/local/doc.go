// Package local lets commands find the hquorum servers that run on their own machine.
//
// Each server listens on an abstract Unix socket whose name contains its client addresses. Like a TCP port, such a
// socket belongs to a network namespace and disappears with its process. It speaks HTTP. Any local user may ask for
// the server's description and health. Only root and the server's own user may ask for anything else.
//
// A server that waits for its client port, as during a move, uses a name with a different prefix.
//
// Any user can bind any such name. So a command talks only to the sockets of root, of its own user and of the
// service's user, and a server whose name is taken chooses another one.
//
// Abstract sockets exist only on Linux. On other systems no server is announced, and none is found.
//
// All functions may be called concurrently. See unix(7) and proc_net(5).
package local
