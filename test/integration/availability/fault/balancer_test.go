package fault_test

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
)

// balancer is a round-robin TCP proxy that stands in for the webhook's Service. As in a
// cluster, a replica gets connections until it is removed, even if it is dead.
type balancer struct {
	url    string
	listen net.Listener

	mu       sync.Mutex
	replicas []backend
	turn     int
	open     map[net.Conn]string // replica name by client connection
}

type backend struct{ name, address string }

func newBalancer() (*balancer, error) {
	listen, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	b := &balancer{url: "https://" + listen.Addr().String(), listen: listen, open: map[net.Conn]string{}}
	go b.accept()
	return b, nil
}

func (b *balancer) add(name, url string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.replicas = append(b.replicas, backend{name, strings.TrimPrefix(url, "https://")})
}

// remove stops sending new connections to a replica. Its open connections stay.
func (b *balancer) remove(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.replicas = slices.DeleteFunc(b.replicas, func(r backend) bool { return r.name == name })
}

// closeConnections closes all connections, which forces the clients to reconnect.
func (b *balancer) closeConnections() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for connection := range b.open {
		connection.Close()
	}
}

// connections returns the number of open connections by replica name.
func (b *balancer) connections() map[string]int {
	b.mu.Lock()
	defer b.mu.Unlock()
	count := map[string]int{}
	for _, name := range b.open {
		count[name]++
	}
	return count
}

func (b *balancer) accept() {
	for {
		connection, err := b.listen.Accept()
		if err != nil {
			return // closed
		}
		go b.forward(connection)
	}
}

// forward copies data between a client and the next replica until either side closes.
func (b *balancer) forward(client net.Conn) {
	defer client.Close()
	replica, ok := b.next()
	if !ok {
		return
	}
	server, err := net.Dial("tcp", replica.address)
	if err != nil {
		return
	}
	defer server.Close()
	b.track(client, replica.name)
	defer b.untrack(client)
	ended := make(chan struct{}, 2)
	for _, way := range [][2]net.Conn{{client, server}, {server, client}} {
		go func() {
			_, _ = io.Copy(way[0], way[1]) // An error also just ends the connection.
			ended <- struct{}{}
		}()
	}
	<-ended
}

func (b *balancer) next() (backend, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.replicas) == 0 {
		return backend{}, false
	}
	b.turn++
	return b.replicas[b.turn%len(b.replicas)], true
}

func (b *balancer) track(client net.Conn, name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.open[client] = name
}

func (b *balancer) untrack(client net.Conn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.open, client)
}
