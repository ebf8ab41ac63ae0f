package manifest

// Number adds before to the Index of each document, and returns documents.
//
// Deprecated: Use Reader.All, which numbers the documents of a file.
func Number(documents []Document, before int) []Document {
	for i := range documents {
		documents[i].Index += before
	}
	return documents
}
