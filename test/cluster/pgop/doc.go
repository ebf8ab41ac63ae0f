// Command pgop is a stand-in for the CloudNativePG operator, which is not available as a Go
// module. It gives the tests an operator that creates Pods directly, without a workload in
// between.
//
//	KUBECONFIG=... pgop [--health-address 127.0.0.1:PORT]
//
// For a Cluster (postgresql.cnpg.io/v1) named db, pgop creates the Job db-1-initdb. When the Job
// completes, it creates the Pod db-1 and then db-2 to db-N, where N is spec.instances. The Cluster
// is the controller of the Job and the Pods. They get the nodeSelector, nodeAffinity and
// tolerations from spec.affinity, and CloudNativePG's labels.
//
// Missing and failed objects are recreated. When the placement changes, the Pods are replaced one
// at a time, db-1 last. If the API server rejects an object, pgop records a Warning Event on the
// Cluster, sets status.phase and status.phaseReason, and retries with a backoff of up to ten
// seconds.
//
// It does not implement PostgreSQL, volumes, Services, Secrets, the Jobs that join replicas,
// switchovers, disruption budgets or inter-Pod affinity. Unlike CloudNativePG, it replaces an
// incomplete Job when the placement changes, so a denied database starts once its placement is
// fixed. Install the Cluster CRD from test/cluster/crd before starting it.
package main
