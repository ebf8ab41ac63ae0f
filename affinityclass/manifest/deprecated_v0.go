package manifest

// This file keeps deprecated parts of the manifest API working for existing callers.

// nextState is what Next keeps between calls.
type nextState struct {
	queue []Document // decoded but not yet returned
	count int        // returned so far
	err   error
}

// Next returns the next object, and io.EOF after the last one. After an error it keeps
// returning that error. Do not mix it with All or NextText.
//
// Deprecated: Use [Reader.All].
func (r *Reader) Next() (Document, error) {
	if r.next == nil {
		r.next = &nextState{}
	}
	state := r.next

	for len(state.queue) == 0 && state.err == nil {
		text, err := r.NextText()
		if err == nil {
			state.queue, err = text.Documents()
		}
		state.err = NumberError(err, state.count)
	}
	if len(state.queue) == 0 {
		return Document{}, state.err
	}

	document := state.queue[0]
	state.queue = state.queue[1:]
	state.count++
	document.Index = state.count
	return document, nil
}
