package podinfo

import (
	"math"
	"reflect"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// mostElements is some twenty times what a common Pod has in all its lists and maps.
const mostElements = 2048

// PartlyRead is a label that no API server stores. A placed Pod that bears it takes more of its node
// than it says: while there is one, no Pod Fits.
const PartlyRead = "?partly-read"

// ExceedsLimits says whether an object of the API has more elements in its lists and maps than a server
// can afford of a stranger, or a quantity that no node has: a sum with 1e999999 takes a second.
// So it is where init containers times resources are twice as many: what sidecars ask is summed anew
// for each.
func ExceedsLimits(object any) bool {
	s := size{resources: map[string]bool{}}
	s.add(reflect.ValueOf(object))
	return s.elements > mostElements || s.inits*len(s.resources) > 2*mostElements
}

// size is what was counted of an object so far.
type size struct {
	elements, inits int
	resources       map[string]bool
}

func (s *size) add(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		s.add(v.Elem())
	case reflect.Struct:
		s.addFields(v)
	case reflect.Map:
		for each := v.MapRange(); s.elements <= mostElements && each.Next(); s.elements++ {
			if v.Type() == reflect.TypeFor[v1.ResourceList]() {
				s.resources[each.Key().String()] = true
			}
			s.add(each.Value())
		}
	case reflect.Slice:
		for i := 0; s.elements <= mostElements && i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			s.elements++
			s.add(v.Index(i))
		}
	default:
	}
}

func (s *size) addFields(v reflect.Value) {
	if q, is := reflect.TypeAssert[resource.Quantity](v); is {
		if IsHugeQuantity(&q) {
			s.elements += mostElements + 1
		}
		return
	}
	if v.Type() == reflect.TypeFor[v1.PodSpec]() {
		s.inits += v.FieldByName("InitContainers").Len()
	}
	for i := range v.NumField() {
		if field := v.Field(i); field.CanInterface() {
			s.add(field)
		}
	}
}

// IsHugeQuantity says whether a quantity is 1e30 or more, which no node has.
func IsHugeQuantity(q *resource.Quantity) bool {
	size := math.Abs(q.AsApproximateFloat64())
	return size >= 1e30 || math.IsNaN(size)
}
