// Package webhook provides the HTTP handlers of the admission server. Each handler decodes an
// AdmissionReview, passes it to package review for a verdict, and writes the response.
//
// The handlers decode only the fields that the verdict needs. They also report each verdict in the
// log, metrics, audit annotations and Events. They make no placement decision and do not read from
// the cluster. When a request cannot be evaluated, for example under overload, the handlers for
// deny mode deny it, and those for warn and audit mode admit it with a warning.
//
// Only an authenticated caller gets the names of nodes and other objects; see Config.IsAuthenticated.
package webhook
