package volume_test

import (
	"errors"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
)

func TestLocate(t *testing.T) {
	const (
		late      = "{kind: StorageClass, metadata: {name: disk}, volumeBindingMode: WaitForFirstConsumer}"
		immediate = "{kind: StorageClass, metadata: {name: disk}, volumeBindingMode: Immediate}"
		bound     = "{kind: PersistentVolumeClaim, metadata: {name: data}, spec: {volumeName: v}}"
	)
	boundTo := func(ref string) []string {
		return []string{bound, "{kind: PersistentVolume, metadata: {name: v}, spec: {claimRef: {" + ref + "}}}"}
	}
	timeout := errors.New("timeout")

	for name, tt := range map[string]struct {
		objects    []string
		failedKind string
		err        error
		want       volume.Binding
		wantErr    error
	}{
		"a template that waits for its Pod":      {objects: []string{late}, want: volume.FollowsPod},
		"a template that binds at once":          {objects: []string{immediate}, want: volume.Independent},
		"a template, and no claims in the input": {objects: []string{late}, failedKind: "PersistentVolumeClaim", err: volume.ErrNotInInput, want: volume.FollowsPod},
		"a template, and a failed read":          {objects: []string{late}, failedKind: "PersistentVolumeClaim", err: timeout, want: volume.Unknown, wantErr: timeout},
		"its own volume":                         {objects: boundTo("namespace: shop, name: data"), want: volume.Placed},
		"the volume of another namespace":        {objects: boundTo("namespace: other, name: data"), want: volume.Independent},
		"the volume of another claim":            {objects: boundTo("namespace: shop, name: other"), want: volume.Independent},
		"a failed read of its volume":            {objects: boundTo("namespace: shop, name: data"), failedKind: "PersistentVolume", err: timeout, want: volume.Independent, wantErr: timeout},
	} {
		t.Run(name, func(t *testing.T) {
			storage := fixed.NewStorage(t, tt.objects...)
			storage.Errors[tt.failedKind] = tt.err
			template := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{StorageClassName: new("disk")}}

			got, err := volume.Locate(t.Context(), storage, "shop", "data", template)
			if got.Binding != tt.want || !errors.Is(err, tt.wantErr) {
				t.Errorf("got the binding %d and the error %v, want %d and %v", got.Binding, err, tt.want, tt.wantErr)
			}
		})
	}
}

func TestDefaultClass_IsTheNewestAndThenTheFirstByName(t *testing.T) {
	const stable, beta = "storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"
	class := func(name, key string, day int) *storagev1.StorageClass {
		object := &storagev1.StorageClass{}
		text := fmt.Sprintf(`{metadata: {name: %s, annotations: {%s: "true"}, creationTimestamp: "2026-01-0%dT00:00:00Z"}}`, name, key, day)
		if err := yaml.UnmarshalStrict([]byte(text), object); err != nil {
			t.Fatal(err)
		}
		return object
	}

	for want, classes := range map[string][]*storagev1.StorageClass{
		"marked": {class("marked", stable, 1), class("newer", "other", 2)},
		"beta":   {class("older", stable, 1), class("beta", beta, 2)},
		"first":  {class("second", stable, 1), class("first", stable, 1), class("third", stable, 1)},
	} {
		if got := volume.DefaultClass(classes); got.Name != want {
			t.Errorf("got %s, want %s", got.Name, want)
		}
	}
}

func TestMayBeOutside_ListsNoNodesForUnlimitedVolumes(t *testing.T) {
	nodes := func() []*corev1.Node {
		t.Error("the nodes were listed")
		return nil
	}
	if volume.MayBeOutside(nil, []volume.Location{{Binding: volume.FollowsPod}}, nodes) {
		t.Error("a volume that follows its Pod may be outside")
	}
}
