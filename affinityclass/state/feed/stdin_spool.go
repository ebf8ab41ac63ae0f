package feed

import (
	"bytes"
	"errors"
	"io"
	"os"
)

// Again makes an input stream readable repeatedly, and returns its size. Input that is not a
// regular file is buffered in memory up to bound bytes, and beyond that in an unlinked temporary
// file. Call done to release that file.
func Again(in io.Reader, bound int64) (again func() io.Reader, size int64, done func(), err error) {
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			at, err := file.Seek(0, io.SeekCurrent)
			return func() io.Reader { return io.NewSectionReader(file, at, info.Size()-at) }, info.Size() - at, func() {}, err
		}
	}
	var held bytes.Buffer
	if _, err := io.CopyN(&held, in, bound); err != nil { // io.EOF means that all input fits in memory
		if !errors.Is(err, io.EOF) {
			return nil, 0, nil, err
		}
		return func() io.Reader { return bytes.NewReader(held.Bytes()) }, int64(held.Len()), func() {}, nil
	}
	file, err := os.CreateTemp("", "affinityctl-")
	if err != nil { // no temporary file: the input can be read only once, and its size is reported as 0
		return func() io.Reader { return io.MultiReader(&held, in) }, 0, func() {}, nil
	}
	if err = os.Remove(file.Name()); err == nil {
		size, err = io.Copy(file, io.MultiReader(&held, in))
	}
	return func() io.Reader { return io.NewSectionReader(file, 0, size) }, size, func() { file.Close() }, err
}
