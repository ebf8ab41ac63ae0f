package feed

import (
	"bytes"
	"errors"
	"io"
	"os"
)

// Again gives standard input as often as it is asked for, and says how much there is. What does
// not lie in a file and is larger than a bound is put into one that has no name; done lets it go.
func Again(in io.Reader, bound int64) (again func() io.Reader, size int64, done func(), err error) {
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			at, err := file.Seek(0, io.SeekCurrent)
			return func() io.Reader { return io.NewSectionReader(file, at, info.Size()-at) }, info.Size() - at, func() {}, err
		}
	}
	var held bytes.Buffer
	if _, err := io.CopyN(&held, in, bound); err != nil { // which says at the end of in that it is there
		if !errors.Is(err, io.EOF) {
			return nil, 0, nil, err
		}
		return func() io.Reader { return bytes.NewReader(held.Bytes()) }, int64(held.Len()), func() {}, nil
	}
	file, err := os.CreateTemp("", "affinityctl-")
	if err != nil { // no place for it: it can be read once, and is not said to be large
		return func() io.Reader { return io.MultiReader(&held, in) }, 0, func() {}, nil
	}
	if err = os.Remove(file.Name()); err == nil {
		size, err = io.Copy(file, io.MultiReader(&held, in))
	}
	return func() io.Reader { return io.NewSectionReader(file, 0, size) }, size, func() { file.Close() }, err
}
