package version

// Report holds the versions of this program and of the server.
type Report struct {
	Client    string
	Server    string // empty if no cluster was contacted, or ServerErr is set
	ServerErr error
}
