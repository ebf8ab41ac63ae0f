# Reads an audit log with jq -n, and prints the time, node and value whenever the label $key of a
# node changes, or the node first appears.
[ inputs
  | select(.responseObject.kind == "Node" and (.requestURI | test("[?&]dryRun=All") | not))
  | {time: .stageTimestamp} + (.responseObject.metadata | {name, value: .labels[$key]}) ]
| group_by(.name)[] | sort_by(.time)
| reduce .[] as $next ([]; if . != [] and last.value == $next.value then . else . + [$next] end)
| .[] | "\(.time) \(.name) \(.value)"
