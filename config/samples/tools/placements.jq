# Reads an audit log, and prints the time, name and node of each Pod in $namespace that got a node.
#
# A Pod gets its node from a binding, which the scheduler creates, or from its own spec.nodeName.
# Status 201 means that the request created the object. That includes a server-side apply, whose
# verb is patch, and leaves out failed requests and patches of existing Pods.
select(.objectRef.namespace == $namespace and (.objectRef.resource | IN("pods", "bindings")))
| select(.responseStatus.code == 201 and (.requestURI | test("[?&]dryRun=All") | not))
| (if .requestObject.kind == "Binding" then .requestObject else .responseObject end) as $object
| ($object.target.name // $object.spec.nodeName // empty) as $node
| "\(.stageTimestamp) \($object.metadata.name) \($node)"
