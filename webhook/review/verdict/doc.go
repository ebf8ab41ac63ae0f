// Package verdict defines the result of a review, and builds denials and warnings.
//
// # Status codes
//
// The status code of a denied Pod says what kind of problem it has:
//
//	400  The input is malformed.
//	403  Someone must change the Pod or the policy.
//	409  The same Pod may be admitted later.
//	429  The policy has just changed, and the same request should be sent again.
//	503  The server could not determine the verdict.
//
// For a Warned verdict, affinityctl shows the code that a denial would have.
//
// Controllers back off on every other error alike, so the code is for people and tools. It tells them
// whether waiting can help. With 403 alone, users could not distinguish an error that they must fix
// from one that clears when a missing class is created. A denied HelmRelease gets 403 instead of
// 409, because for 409 "kubectl apply --server-side" would report a field conflict and suggest
// --force-conflicts. The handlers also send 403 instead of 409 for the update of a Pod, because a forced
// apply would delete the Pod.
//
// A denial never has any of these:
//
//   - retryAfterSeconds, except with code 429. With that field set, client-go waits inside the controller's
//     worker, so one tenant's denied Pods would delay other tenants. review/pod_retry.go explains the exception.
//   - A code below 400, which the API server treats as a webhook error.
//   - The code 422, which means that the object is invalid. The Pod is valid.
//   - The reason AlreadyExists, which some controllers treat as success.
package verdict
