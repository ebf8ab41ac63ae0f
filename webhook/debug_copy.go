package webhook

import (
	"context"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

const debugCopyHint = "if this is a copy from kubectl debug, add --keep-annotations instead, so that the copy keeps its class"

// podDecider returns the verdict on a request for a Pod.
type podDecider = func(context.Context, *request[review.Pod]) (review.Verdict, error)

// withDebugCopyHint adds a hint to the denial of a Pod from "kubectl debug --copy-to". The copy has the
// constraints of the original's class, but has lost the owner or the annotation that named it.
func withDebugCopyHint(decide podDecider) podDecider {
	return func(ctx context.Context, req *request[review.Pod]) (review.Verdict, error) {
		v, err := decide(ctx, req)
		if v.Reason.LeavesClass() && !v.Admits() && isDebugCopyWithoutAnnotations(req) {
			v = v.WithRemark(debugCopyHint)
		}
		return v, err
	}
}

// podManagers decodes who has written a Pod, and whether they set annotations. A bounded.Unread field skips its value
// quickly. Annotations is a pointer so that it still shows whether the value was present.
type podManagers struct {
	Metadata struct {
		ManagedFields []struct {
			Manager string `json:"manager"`
			Fields  struct {
				Metadata struct {
					Annotations *bounded.Unread `json:"f:annotations"`
				} `json:"f:metadata"`
				Spec bounded.Unread `json:"f:spec"`
			} `json:"fieldsV1"`
		} `json:"managedFields"`
	} `json:"metadata"`
	Spec bounded.Unread `json:"spec"`
}

// isDebugCopyWithoutAnnotations recognizes "kubectl debug" by its field manager. Unlike kubectl run, create and apply,
// that command sends no fieldManager option. The API server then records the name of the program in managedFields.
func isDebugCopyWithoutAnnotations(req *request[review.Pod]) bool {
	meta := &req.Object.Metadata
	createsBarePod := req.Operation == opCreate && len(meta.OwnerReferences) == 0
	debugsNode := strings.HasPrefix(meta.Name, "node-debugger-") // "kubectl debug node" creates a Pod that is no copy
	namesFieldManager := req.Options.FieldManager != ""
	if !createsBarePod || debugsNode || namesFieldManager {
		return false
	}

	written, err := decodeRequest[podManagers](req.body)
	if err != nil || written.Object == nil {
		return false
	}

	// kubectl is the only writer of a debug copy.
	managers := written.Object.Metadata.ManagedFields
	if len(managers) != 1 {
		return false
	}
	entry := managers[0]
	return strings.HasPrefix(entry.Manager, "kubectl") && entry.Fields.Metadata.Annotations == nil
}
