# Reads a list of Namespaces, and prints the annotations with which PodNodeSelector,
# PodTolerationRestriction or OpenShift change their Pods.
.items[].metadata
| .name as $name
| .annotations // {}
| to_entries[]
| select(.key | test("node-selector|olerations"))
| "\($name) \(.key): \(.value)"
