# Reads a list of Pods, DaemonSets, volumes and classes, and returns those that refer to the node label $key.
[ .items[]
  | select(.status.phase | IN("Succeeded", "Failed") | not)
  | select(any(.spec | .. | objects;
      .nodeSelector[$key] or .topologyKey == $key or any(.matchExpressions[]?; .key == $key)))
  | "\(.kind) \(.metadata.namespace // "-") \(.metadata.name)" ]
