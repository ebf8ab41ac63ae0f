package podinfo

import (
	"math"
	"reflect"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// This file detects API objects that are too large to process safely as untrusted input.

// maxElements is about 20 times the total number of list and map elements in a typical Pod.
const maxElements = 2048

// PartlyRead is a label for scheduled Pods whose spec was truncated. It is not a valid key, so no
// real Pod has it. While such a Pod exists, no preview returns Fits.
const PartlyRead = "?partly-read"

// ExceedsLimits reports whether an API object is too expensive to handle as untrusted input. That
// is the case if any of these holds:
//   - Its lists and maps have more than maxElements elements in total.
//   - It has a huge quantity. Adding 1e999999 to another quantity takes a second.
//   - The number of its init containers, multiplied by the number of distinct resource names, exceeds twice
//     maxElements. The requests of sidecars are summed again for each init container.
func ExceedsLimits(object any) bool {
	s := sizeCounter{resources: map[string]bool{}}
	s.add(reflect.ValueOf(object))
	return s.elements > maxElements || s.initContainers*len(s.resources) > 2*maxElements
}

// sizeCounter accumulates the counts for ExceedsLimits.
type sizeCounter struct {
	elements       int
	initContainers int
	resources      map[string]bool // the distinct resource names
}

// add counts a value and everything in it. It stops early once there are more than maxElements.
func (s *sizeCounter) add(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		s.add(v.Elem())

	case reflect.Struct:
		s.addFields(v)

	case reflect.Map:
		isResourceList := v.Type() == reflect.TypeFor[v1.ResourceList]()
		for entry := v.MapRange(); s.elements <= maxElements && entry.Next(); {
			if isResourceList {
				s.resources[entry.Key().String()] = true
			}
			s.add(entry.Value())
			s.elements++
		}

	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return // a []byte is one value, like a string
		}
		for i := 0; s.elements <= maxElements && i < v.Len(); i++ {
			s.elements++
			s.add(v.Index(i))
		}

	default: // a scalar has no elements
	}
}

func (s *sizeCounter) addFields(v reflect.Value) {
	if q, is := reflect.TypeAssert[resource.Quantity](v); is {
		if IsHugeQuantity(&q) {
			s.elements += maxElements + 1 // one such quantity exceeds the limit
		}
		return
	}

	if v.Type() == reflect.TypeFor[v1.PodSpec]() {
		s.initContainers += v.FieldByName("InitContainers").Len()
	}
	for i := range v.NumField() {
		if field := v.Field(i); field.CanInterface() { // skip unexported fields
			s.add(field)
		}
	}
}

// IsHugeQuantity reports whether the magnitude of q is 1e30 or more, which no node can provide.
func IsHugeQuantity(q *resource.Quantity) bool {
	size := math.Abs(q.AsApproximateFloat64())
	return size >= 1e30 || math.IsNaN(size)
}
