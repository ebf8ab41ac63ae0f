results:
- becomes: '{"prefer_without_tag":["db"]}'
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    name: db
    namespace: shop
  path: spec.template.metadata.annotations[affinity.cozystack.io/binary]
  value: '{"db": -9}'
summary:
  binary: 0
  unreadable: 1
  weighted: 1
unreadable:
- message: 'metadata.annotations[affinity.cozystack.io/binary][require_with_tags]:
    Invalid value: "require_with_tags": is not a binary affinity keyword; did you
    mean "require_with_tag"?'
  object:
    apiVersion: v1
    kind: Pod
    name: broken
    namespace: shop
