package policy

import "k8s.io/apimachinery/pkg/runtime/schema"

// ControllerManagerUser creates the Pods of all built-in workloads if kube-controller-manager runs
// without --use-service-account-credentials.
const ControllerManagerUser = "system:kube-controller-manager"

// Creators returns the users that may create the Pods of a built-in controller kind. It returns nil
// for other kinds.
func Creators(controller schema.GroupKind) []string {
	account, isBuiltIn := controllerAccounts[controller]
	if !isBuiltIn {
		return nil
	}
	return []string{"system:serviceaccount:kube-system:" + account, ControllerManagerUser}
}

// controllerAccounts holds the ServiceAccount of each built-in controller that creates Pods.
var controllerAccounts = map[schema.GroupKind]string{
	{Group: "apps", Kind: "ReplicaSet"}:  "replicaset-controller",
	{Group: "apps", Kind: "StatefulSet"}: "statefulset-controller",
	{Group: "apps", Kind: "DaemonSet"}:   "daemon-set-controller",
	{Group: "batch", Kind: "Job"}:        "job-controller",
	{Kind: "ReplicationController"}:      "replication-controller",
}
