package soak_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// relay forwards the TCP connections of one replica to the API server, so that a fault can cut that replica off.
type relay struct {
	address, target string
	// refuse closes the open connections and the listener.
	refuse func()
	// pause is locked to keep the connections open without forwarding data, as if the network dropped the packets.
	// Each write holds it for reading.
	pause sync.RWMutex
}

// startRelay starts a relay, and points the kubeconfig of the named process at it. That applies from the next start of
// the process.
func startRelay(t *testing.T, cp *controlplane.ControlPlane, name string) *relay {
	t.Helper()
	port, err := controlplane.FreePort()
	objects.Must(t, err)
	r := &relay{address: fmt.Sprint("127.0.0.1:", port), target: strings.TrimPrefix(cp.URL(), "https://")}
	r.listen(t)
	t.Cleanup(func() { r.refuse() })

	path := filepath.Join(cp.Dir(), name+".kubeconfig")
	kubeconfig, err := clientcmd.LoadFromFile(path)
	objects.Must(t, err)
	for _, entry := range kubeconfig.Clusters {
		entry.Server = "https://" + r.address
	}
	objects.Must(t, clientcmd.WriteToFile(*kubeconfig, path))
	return r
}

// listen accepts connections until refuse is called.
func (r *relay) listen(t *testing.T) {
	t.Helper()
	listener, err := net.Listen("tcp", r.address)
	objects.Must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	r.refuse = func() {
		listener.Close()
		cancel()
	}

	go func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return // closed
			}
			go r.forward(ctx, caller)
		}
	}()
}

// forward copies data in both directions until either side closes or the context ends.
func (r *relay) forward(ctx context.Context, caller net.Conn) {
	defer caller.Close()
	server, err := net.Dial("tcp", r.target)
	if err != nil {
		return
	}
	defer server.Close()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for to, from := range map[net.Conn]net.Conn{caller: server, server: caller} {
		go func() {
			_, _ = io.Copy(pausableWriter{to, &r.pause}, from) // An error also just ends the connection.
			cancel()
		}()
	}
	<-ctx.Done()
}

// pausableWriter blocks each write while pause is locked.
type pausableWriter struct {
	writer io.Writer
	pause  *sync.RWMutex
}

func (w pausableWriter) Write(data []byte) (int, error) {
	w.pause.RLock()
	defer w.pause.RUnlock()
	return w.writer.Write(data)
}
