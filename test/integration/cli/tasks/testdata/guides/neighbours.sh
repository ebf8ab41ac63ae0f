# These namespaces and workloads exist before the reader starts the common jobs.
for namespace in reports ml research other-team; do
	labelled_namespace $namespace
	deploy $namespace neighbour
done
