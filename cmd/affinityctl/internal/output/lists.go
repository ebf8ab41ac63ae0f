package output

import "fmt"

const MaxListed = 8 // nodes and Pods that text names of many

// JoinShort joins the first MaxListed names, and counts the rest.
func JoinShort(all []string) string { return Some(all, MaxListed) }

// Plural formats a count with a noun, such as "1 Pod" or "2 Pods".
func Plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// MapSlice makes one thing of each other, and never null: readers of JSON may count on a list.
func MapSlice[A, B any](all []A, of func(A) B) []B {
	made := make([]B, 0, len(all))
	for _, one := range all {
		made = append(made, of(one))
	}
	return made
}

// NonNil never gives null either.
func NonNil(all []string) []string { return append([]string{}, all...) }
