package preview

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// priorityOverrides holds the --priority values, keyed by NAME or kind/NAME.
type priorityOverrides struct {
	priorities map[string]int64
	used       map[string]bool
}

func parsePriorities(flags []string) (*priorityOverrides, error) {
	p := &priorityOverrides{priorities: map[string]int64{}, used: map[string]bool{}}
	for _, flag := range flags {
		object, number, ok := strings.Cut(flag, "=")
		value, err := strconv.ParseInt(number, 10, 64)
		if !ok || object == "" || err != nil {
			return nil, fmt.Errorf("--priority %q is not OBJECT=NUMBER", flag)
		}
		if kind, name, hasKind := strings.Cut(object, "/"); hasKind {
			object = strings.ToLower(kind) + "/" + name // kinds are case-insensitive, as in kubectl
		}
		p.priorities[object] = value
	}
	return p, nil
}

// apply replaces the requests of an object with copies that have its override, if there is one. It changes
// the slice in place and returns it. An override for KIND/NAME takes precedence over one for NAME.
func (p *priorityOverrides) apply(kind, name string, requests []*placement.Request) []*placement.Request {
	for _, key := range []string{strings.ToLower(kind) + "/" + name, name} {
		value, ok := p.priorities[key]
		if !ok {
			continue
		}
		p.used[key] = true
		for i := range requests {
			requests[i] = requests[i].WithPriority(value)
		}
		break
	}
	return requests
}

// applyAll calls apply for each request, using the request's own kind and name.
func (p *priorityOverrides) applyAll(requests []*placement.Request) []*placement.Request {
	for i := range requests {
		p.apply(requests[i].Object.Kind, requests[i].Object.Name, requests[i:i+1]) // replaces requests[i] in place
	}
	return requests
}

// checkAllUsed rejects an override that matched no object, so that a typo is not silently ignored.
func (p *priorityOverrides) checkAllUsed() error {
	for _, key := range slices.Sorted(maps.Keys(p.priorities)) {
		if !p.used[key] {
			return fmt.Errorf("--priority %s: no such object in this preview", key)
		}
	}
	return nil
}
