package feed

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// ReadValuesKey returns the data under a key of a ConfigMap or Secret, such as one that a release
// names in valuesFrom. It returns false if the object or key does not exist. The reader must not be
// cached.
func ReadValuesKey(ctx context.Context, reader client.Reader, kind string, name client.ObjectKey, key string) ([]byte, bool, error) {
	// Make the transport drop the other keys, which may be large or secret. A shape lists the fields to keep,
	// and nil stands for a scalar value; see transport.go.
	shape := bounded.Shape{"data": {key: nil}, "binaryData": {key: nil}}.With("apiVersion", "kind")
	ctx = context.WithValue(ctx, shapeContextKey{}, shape)

	data := map[string][]byte{}
	var err error
	switch kind {
	case "ConfigMap":
		var object corev1.ConfigMap
		err = reader.Get(ctx, name, &object)
		for dataKey, text := range object.Data {
			data[dataKey] = []byte(text)
		}
		maps.Copy(data, object.BinaryData)
	case "Secret":
		var object corev1.Secret
		err = reader.Get(ctx, name, &object)
		data = object.Data
	default:
		err = fmt.Errorf("cannot read values from kind %s; use ConfigMap or Secret", kind)
	}

	if apierrors.IsNotFound(err) {
		return nil, false, nil
	}
	text, found := data[key]
	return text, found, err
}
