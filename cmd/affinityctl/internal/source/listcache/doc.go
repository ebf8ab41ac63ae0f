// Package listcache lets a long-running program repeat commands without listing the cluster again.
//
// A Reader is the http.RoundTripper of one command's clients. It answers list requests from the Cache, and passes all
// other requests on. The Cache reads a list from the API server when a command first asks for it, and then keeps it
// current with a watch. It stores whole objects, as the API server sends them. The commands therefore run the same code,
// on the same objects, with and without it.
//
// These rules limit the load on the API server, and the age of the data:
//
//   - A list is read only when a command asks for it, and in full at most once every 30 seconds. If it cannot be
//     watched, the list stays as it is for the rest of that interval, and Version.At shows its age.
//   - client-go retries a throttled request. If a list still fails after its first page, commands get the error for a
//     second. This backoff doubles with each further failure, up to 30 seconds.
//   - A watch that is throttled or disconnected resumes from its last resourceVersion. The list is dropped if that
//     does not succeed within 30 seconds of the last request that the API server accepted.
//   - A list that no command has read for a minute is dropped, and its watch ends.
//   - Each user has separate lists, which are read with that user's credentials. A watch is renewed every 20 seconds,
//     so that the API server checks the user's permissions again.
//   - A list that does not fit into the Cache's memory limit is not cached. Its requests go to the API server.
//
// Two simpler designs fail. A cache of decoded objects must know which fields each command needs, and its callers
// must handle two sources. A cache of responses that expire cannot both list at most once in an interval and keep
// its data younger than that interval, because a list takes time.
//
// client-go's Reflector does not fit either. It lists again when no command asks, and it does not report whether its
// watch is open, which Version.At depends on.
package listcache
