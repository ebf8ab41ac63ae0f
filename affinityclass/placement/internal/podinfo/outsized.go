package podinfo

import (
	"math"
	"reflect"

	"k8s.io/apimachinery/pkg/api/resource"
)

// mostElements is some twenty times what a common Pod has in all its lists and maps.
const mostElements = 2048

// PartlyRead is a label that no API server stores. A placed Pod that bears it takes more of its node
// than it says: while there is one, no Pod Fits.
const PartlyRead = "?partly-read"

// Outsized says whether an object of the API has more elements in its lists and maps than a server
// can afford of a stranger, or a quantity that no node has: a sum with 1e999999 takes a second.
func Outsized(object any) bool { return elements(reflect.ValueOf(object)) > mostElements }

func elements(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.Pointer:
		return elements(v.Elem())
	case reflect.Struct:
		return ofFields(v)
	case reflect.Map:
		for each := v.MapRange(); n <= mostElements && each.Next(); {
			n += 1 + elements(each.Value())
		}
	case reflect.Slice:
		for i := 0; n <= mostElements && i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			n += 1 + elements(v.Index(i))
		}
	default:
	}
	return n
}

func ofFields(v reflect.Value) (n int) {
	if q, is := reflect.TypeAssert[resource.Quantity](v); is {
		if math.Abs(q.AsApproximateFloat64()) < 1e30 {
			return 0
		}
		return mostElements + 1
	}
	for i := range v.NumField() {
		if field := v.Field(i); field.CanInterface() {
			n += elements(field)
		}
	}
	return n
}
