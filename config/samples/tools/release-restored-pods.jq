# Adds its class to each restored Pod that waits, and removes the scheduling gate. It skips a Pod whose class is missing.
# The input is a list of AffinityClasses and Pods. See docs/operations/backup.md#release-pods-without-the-server.
{name: "affinity.cozystack.io/restore"} as $gate
| INDEX(.items[] | select(.kind == "AffinityClass"); .metadata.name) as $classes
| .items[] | select(any(.spec.schedulingGates[]?; . == $gate))
| ([.metadata.annotations["affinity.cozystack.io/injected"] | fromjson?][0]) as $record
| [.metadata.annotations["affinity.cozystack.io/class"] // ($record.sources // {} | keys[])
    | select(. != "") | $classes[.].spec] as $specs
| select($specs | all)
| reduce $specs[] as $class (.;
    .spec.nodeSelector += $class.nodeSelector
    | .spec.tolerations += $class.tolerations
    | if $class.nodeSelectorTerms and ($record.nodeAffinity | not) then
        .spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms |=
          [(. // [{}])[] as $own | $class.nodeSelectorTerms[]
            | .matchExpressions |= $own.matchExpressions + . | .matchFields |= $own.matchFields + .]
      else . end)
| .spec.schedulingGates -= [$gate]
