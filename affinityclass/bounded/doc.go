// Package bounded limits the memory and CPU time that untrusted input can consume.
//
//   - [Unmarshal] decodes JSON with a limit on the number of list and map elements, since a tiny
//     element in the text can become a large Go value.
//   - [YAMLToJSON] and [CheckAliases] limit alias expansion.
//   - [Shallow] and [Shape] filter JSON streams by depth and by field.
//   - [SlowQuantity] and [IsExpensiveQuantity] detect quantities that are slow to parse.
//   - [Shorten] and [JoinTruncated] limit text that is copied into messages.
//
// Fields that are not decoded use no memory, except for their names: the decoder keeps the names
// of each open object in order to reject duplicates.
package bounded
