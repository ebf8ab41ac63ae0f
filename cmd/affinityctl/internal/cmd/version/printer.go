package version

import (
	"fmt"
	"strings"

	semver "k8s.io/apimachinery/pkg/util/version"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file formats the client and server versions as text.

func (r *Report) text(program string) string {
	text := program + " version " + r.Client + "\n"
	switch {
	case r.ServerErr != nil:
		text += "could not determine the server version: " + output.Line(r.ServerErr.Error()) + "\n"
	case r.Server != "":
		text += "affinity-webhook version " + output.Line(r.Server) + "\n" + skewAdvice(r.Client, r.Server)
	}
	return text
}

// skewAdvice returns a warning line if the two versions are known and differ. A program that was
// built without version control information has the version "(devel)".
func skewAdvice(client, server string) string {
	client, _, _ = strings.Cut(client, ",")
	clientVersion, clientErr := semver.ParseSemantic(client)
	serverVersion, serverErr := semver.ParseSemantic(server)
	if clientErr != nil || serverErr != nil || clientVersion.EqualTo(serverVersion) { // ignores build metadata, such as +dirty
		return ""
	}
	return fmt.Sprintf("the versions differ: use affinityctl %s to get the same verdicts as this server\n", server)
}
