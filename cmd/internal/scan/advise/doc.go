// Package advise is the fifth stage of a scan. It writes the text of each finding, and chooses its fixes.
// Other files propose fixes. offer.go sorts them with fix.Order, tries the first, and alone decides which patches
// and commands a report prints.
//
// docs/reference/messages.md#fixes lists the first fixes, and says when a fix has a command.
package advise
