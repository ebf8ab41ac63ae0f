package check

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates the objects that take their Pod template from another one: an Argo Rollout with a
// workloadRef, and a Strimzi node pool without a template.

var (
	rolloutKind  = schema.GroupKind{Group: "argoproj.io", Kind: "Rollout"}
	nodePoolKind = schema.GroupKind{Group: "kafka.strimzi.io", Kind: "KafkaNodePool"}
)

const (
	kafkaLabel      = "strimzi.io/cluster"      // names the Kafka of a node pool
	kafkaBrokerPath = "spec.kafka.template.pod" // the template that node pools inherit
)

// workloadRef names the object that has the Pod template.
type workloadRef struct {
	Group string `json:"-"`
	Kind  string `json:"kind"`
	Name  string `json:"name"`
}

func (r workloadRef) String() string { return r.Kind + " " + r.Name }

// resolveWorkloadRefs marks each Rollout as unchecked whose workload is not among the items. A Rollout
// that names a class gets the workload's template, because the Pods will belong to the Rollout. For
// any other Rollout, the workload's own result is enough.
func resolveWorkloadRefs(items []Item) {
	for i := range items {
		rollout := &items[i]
		owner := rollout.document.Object
		if owner.GroupKind != rolloutKind || rollout.workloadRef.Name == "" {
			continue
		}

		referenced := findWorkload(items, owner.Namespace, rollout.workloadRef)
		switch {
		case referenced == nil || len(referenced.requests) != 1:
			rollout.Omit(Omit(MissingObject, "spec.workloadRef names %s, which is not in the input; add its manifest", rollout.workloadRef))
		case owner.Annotations[policy.ClassAnnotation] != "":
			rollout.inherit(referenced.requests[0])
		}
	}
}

// resolveNodePools gives each node pool without a template that of its Kafka. The brokers belong to
// the pools and get their class from them, so a Kafka with pools has no brokers of its own.
func resolveNodePools(items []Item) {
	isBrokers := func(request *review.Request) bool { return request.Template.Path == kafkaBrokerPath }
	var withPools []*Item
	for i := range items {
		pool := &items[i]
		owner := pool.document.Object
		if owner.GroupKind != nodePoolKind || pool.invalid {
			continue
		}

		ref := workloadRef{Group: nodePoolKind.Group, Kind: "Kafka", Name: owner.Labels[kafkaLabel]}
		kafka := findWorkload(items, owner.Namespace, ref)
		var brokers *review.Request // the Kafka's template for its brokers
		if kafka != nil {
			withPools = append(withPools, kafka)
			if at := slices.IndexFunc(kafka.requests, isBrokers); at >= 0 {
				brokers = kafka.requests[at]
			}
		}

		switch {
		case len(pool.requests) > 0: // the pool has its own template
		case brokers == nil:
			pool.Omit(Omit(MissingObject, "it inherits its Pod template from the Kafka that the label %s names, which is not in the input; add its manifest", kafkaLabel))
		default:
			pool.workloadRef = ref
			pool.inherit(brokers)
		}
	}

	// Remove the brokers' template only now, because several pools may have to inherit it first.
	for _, kafka := range withPools {
		kafka.requests = slices.DeleteFunc(slices.Clone(kafka.requests), isBrokers)
	}
}

// inherit makes the item the owner of the Pods of another object's template.
func (i *Item) inherit(from *review.Request) {
	request := *from
	request.Template = &review.Template{Owner: i.document.Object, Path: from.Template.Path, Fields: from.Template.Fields}
	i.requests = []*review.Request{&request}
}

// findWorkload returns the item with Pod templates that a reference names, or nil. It does not compare the API group.
func findWorkload(items []Item, namespace string, ref workloadRef) *Item {
	for i := range items {
		item := &items[i]
		object := item.document.Object
		isNamed := object.Namespace == namespace && object.Kind == ref.Kind && object.Name == ref.Name
		if isNamed && len(item.requests) > 0 && item.requests[0].Template != nil {
			return item
		}
	}
	return nil
}
