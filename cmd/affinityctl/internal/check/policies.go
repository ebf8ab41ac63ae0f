package check

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Compiled returns the named class from the input, compiled as the server would compile it.
func (in *Input) Compiled(name string) (*affinityclass.Class, error) {
	read, _, err := in.loadState(in.allDocuments())
	if err != nil {
		return nil, err
	}
	class, err := read.Policy().Class(name)
	if names := read.Policy().Names(); errors.Is(err, policy.ErrClassNotFound) && len(names) > 0 {
		err = fmt.Errorf("%w among %s", err, strings.Join(names, ", "))
	}
	if err != nil {
		return nil, fmt.Errorf("AffinityClass %q: %w", name, err)
	}
	return class, nil
}

// Default returns the class that a release in the namespace gets if it names none, or "".
func (in *Input) Default(namespace string) (string, error) {
	read, _, err := in.loadState(in.allDocuments())
	if err != nil {
		return "", err
	}
	return read.Policy().Tenancy(namespace).Default, nil
}
