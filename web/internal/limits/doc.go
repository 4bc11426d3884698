// Package limits keeps one client of the API from using up what the others need. [Conns] bounds a server's connections,
// [Rate] how often a client may do something, and [Queue] the memory of the requests that run. [Pace] cuts off a client
// that holds memory and stalls, and [Waiters] ends the wait for that memory.
package limits
